package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.certified.CertifiedDatabase.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** A member that writes its log to a directory, with each slot's result and rows, so that another JVM can replay it. */
final class RecordedLog implements AutoCloseable {
    private final List<List<Request>> log = new ArrayList<>();
    private final List<String> outcomes = new CopyOnWriteArrayList<>();
    private final Path directory;
    private final LocalMember member;

    RecordedLog(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        member = new LocalMember(directory.resolve("writer"), log);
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

    /** Appends a migration of format 1. Its trial run sees no rows, as if they had been inserted after it. */
    Reply migrate(String script) {
        return append(Request.newBuilder()
                .setMigrate(member.migrationInFormat1("migration " + log.size(), script))
                .build());
    }

    /** {@return the command of format 1 for a transaction; empty if its trial run fails or changes nothing} */
    Optional<Request> rehearse(String... statements) {
        Rehearsed<?> trial = member.rehearse(
                sql -> Arrays.stream(statements).mapToLong(sql::update).sum());
        return Optional.ofNullable(trial.commit())
                .map(commit -> Request.newBuilder().setCommit(commit).build());
    }

    /** Appends a transaction of format 1, whose trial run must succeed. */
    Reply commit(String... statements) {
        return append(rehearse(statements).orElseThrow());
    }

    @Override
    public void close() throws IOException {
        member.close();
        try (OutputStream out = Files.newOutputStream(directory.resolve("log"))) {
            for (List<Request> slot : log) {
                slot.getFirst().writeDelimitedTo(out);
            }
        }
        Files.write(directory.resolve("outcomes"), outcomes);
    }

    /**
     * Replays the log in a directory, and compares each slot with the recorded one.
     *
     * @param serving whether the member also restarts and performs trial runs in between, as in a rolling upgrade
     */
    static void assertSameReplay(Path directory, boolean serving) throws IOException {
        List<List<Request>> log = new ArrayList<>();
        try (InputStream in = Files.newInputStream(directory.resolve("log"))) {
            for (Request next = Request.parseDelimitedFrom(in); next != null; next = Request.parseDelimitedFrom(in)) {
                log.add(List.of(next));
            }
        }
        List<String> expected = Files.readAllLines(directory.resolve("outcomes"));
        assertThat(expected).isNotEmpty().hasSameSizeAs(log);
        Path files = directory.resolve(serving ? "serving" : "replaying");
        for (int slot = 1; slot <= log.size(); ) {
            try (LocalMember member = new LocalMember(files, log)) {
                do {
                    Reply reply = member.executeUpTo(slot).getFirst();
                    assertThat(outcome(reply, member))
                            .as(
                                    "%s, slot %d: %s%nafter %s",
                                    directory.getFileName(),
                                    slot,
                                    log.get(slot - 1),
                                    slot == 1 ? "nothing" : expected.get(slot - 2))
                            .isEqualTo(expected.get(slot - 1));
                    if (serving && !member.machine().isUpgraded() && slot > 1) {
                        member.rehearse(sql -> sql.update("DELETE FROM parent"));
                    }
                } while (++slot <= log.size()
                        && !(serving && slot % 3 == 0 && !member.machine().isUpgraded()));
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
        return (reply + tables).replace('\n', ' ');
    }
}
