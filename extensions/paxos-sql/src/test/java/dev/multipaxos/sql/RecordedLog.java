package dev.multipaxos.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A member that writes its log to a file, so that another JVM can replay it. The file is compressed text. Each line has
 * a slot's command in Base64, a tab, and the slot's response, digest and rows.
 */
final class RecordedLog implements AutoCloseable {
    private final List<List<Request>> log = new ArrayList<>();
    private final List<String> outcomes = new CopyOnWriteArrayList<>();
    private final Path file;
    private final LocalMember member;

    RecordedLog(Path file, Path database) throws IOException {
        this.file = file;
        member = new LocalMember(database, log);
        member.setProposer(command -> CompletableFuture.supplyAsync(() -> append(command)));
    }

    /** {@return the member, for transactions of format 2} */
    LocalMember member() {
        return member;
    }

    Reply append(Request command) {
        Reply reply = member.append(command);
        outcomes.add(outcome(reply, member));
        return reply;
    }

    /** Appends a migration of format 1. It is built on empty tables, so the rows may still refuse it. */
    Reply migrate(String script) {
        return append(Request.newBuilder()
                .setMigrate(member.migrationInFormat1("migration " + log.size(), script))
                .build());
    }

    /** {@return the {@linkplain RecordedCommits recorded} command of a transaction of format 1} */
    Request command(String... statements) {
        return Request.newBuilder()
                .setCommit(member.commitInFormat1(statements))
                .build();
    }

    /** Appends a recorded transaction of format 1. */
    Reply commit(String... statements) {
        Reply reply = member.transactInFormat1(statements);
        outcomes.add(outcome(reply, member));
        return reply;
    }

    @Override
    public void close() throws IOException {
        member.close();
        try (Writer out =
                new OutputStreamWriter(new GZIPOutputStream(Files.newOutputStream(file, CREATE_NEW)), UTF_8)) {
            for (int i = 0; i < log.size(); i++) {
                out.write(Base64.getEncoder()
                                .encodeToString(log.get(i).getFirst().toByteArray()) + "\t" + outcomes.get(i) + "\n");
            }
        }
    }

    /**
     * Replays the log in a file, and compares each slot with the recorded one.
     *
     * @param database an empty directory
     * @param restarting whether the member restarts after every third slot of format 1
     */
    static void assertSameReplay(Path file, Path database, boolean restarting) throws IOException {
        List<List<Request>> log = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        try (Reader in = new InputStreamReader(new GZIPInputStream(Files.newInputStream(file)), UTF_8)) {
            for (String line : in.readAllLines()) {
                String[] fields = line.split("\t", 2);
                log.add(List.of(Request.parseFrom(Base64.getDecoder().decode(fields[0]))));
                expected.add(fields[1]);
            }
        }
        assertThat(log).isNotEmpty();
        for (int slot = 1; slot <= log.size(); ) {
            try (LocalMember member = new LocalMember(database, log)) {
                do {
                    Reply reply = member.executeUpTo(slot).getFirst();
                    assertThat(outcome(reply, member))
                            .as(
                                    "%s, slot %d: %s%nafter %s",
                                    file.getFileName(),
                                    slot,
                                    log.get(slot - 1),
                                    slot == 1 ? "nothing" : expected.get(slot - 2))
                            .isEqualTo(expected.get(slot - 1));
                } while (++slot <= log.size()
                        && !(restarting && slot % 3 == 0 && !member.machine().isUpgraded()));
            }
        }
    }

    private static String outcome(Reply reply, LocalMember member) {
        String tables = Contents.of(member).entrySet().stream()
                .map(table -> table.getKey() + "="
                        + table.getValue().stream()
                                .map(row -> Arrays.deepToString(row.getCellsList().stream()
                                        .map(Cells::value)
                                        .map(value -> value instanceof String ? "'" + value + "'" : value)
                                        .toArray()))
                                .toList())
                .collect(Collectors.joining(", "));
        return (member.describe(reply) + ", " + tables).replace('\n', ' ').replace('\r', ' ');
    }
}
