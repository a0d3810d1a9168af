package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Commit;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.InflaterInputStream;

/**
 * The transactions of format 1 that the tests append to their logs. The library only replays that format, so the
 * commands come from a file, which must never be regenerated. A new test builds its {@link Commit} itself, as {@link
 * CertifiedWorkload} does.
 *
 * <p>A line has four fields: the slot and the checksum of the snapshot on which the transaction ran, its statements,
 * its result, and its command, deflated and in Base64. The statement {@code RELY ON t} stands for the condition that
 * the table {@code t} does not change before the commit.
 */
final class RecordedCommits {
    private static final Path FILE = Path.of("src/test/resources/golden/format-1/commits.tsv");

    /**
     * A recorded transaction.
     *
     * @param result the response and the digest if the next slot has the command; "-" if the test applies it later
     */
    record Recorded(Commit commit, String result) {}

    private RecordedCommits() {}

    /** {@return the transaction that ran these statements on the member's present state} */
    static Recorded find(LocalMember member, List<String> statements) {
        try {
            String key = key(member, statements);
            String[] fields = Files.readAllLines(FILE).stream()
                    .filter(line -> line.startsWith(key))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(FILE + " has no line that begins with '" + key
                            + "'. Either the test has changed, or the replay has reached another state"))
                    .split("\t", -1);
            try (InputStream in = new InflaterInputStream(
                    new ByteArrayInputStream(Base64.getDecoder().decode(fields[3])))) {
                return new Recorded(Commit.parseFrom(in), fields[2]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String key(LocalMember member, List<String> statements) throws IOException {
        CRC32 state = new CRC32();
        state.update(member.dump());
        return member.slot() + ":" + Long.toHexString(state.getValue()) + "\t" + String.join("; ", statements) + "\t";
    }
}
