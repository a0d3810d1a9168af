package dev.multipaxos.sql;

import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.zip.DeflaterOutputStream;

/** Records the fixtures of format 1 through trial runs, in the directory that the variable SQL_RECORD names. */
final class CommitRecorder {
    private static final String TARGET = System.getenv().getOrDefault("SQL_RECORD", "");
    static final boolean IS_ON = !TARGET.isEmpty();

    record Made(Commit commit, Reply reply) {}

    private CommitRecorder() {}

    static Path logs(Path otherwise) throws IOException {
        return IS_ON ? Files.createDirectories(Path.of(TARGET, "logs")) : otherwise;
    }

    static void recordForeignKeys(Path scratch) throws IOException {
        for (int seed = 1; seed <= 30; seed++) {
            String name = "foreign-keys-" + seed;
            try (RecordedLog log = new RecordedLog(logs(scratch).resolve(name + ".gz"), scratch.resolve(name))) {
                new RandomForeignKeys(new SplittableRandom(seed)).write(log);
            }
        }
    }

    static Made record(LocalMember member, List<String> statements, boolean applies) {
        try {
            String key = RecordedCommits.key(member, statements);
            var trial = member.rehearse(sql -> {
                for (String statement : statements) {
                    if (statement.startsWith("RELY ON ")) {
                        sql.relyOn(statement.substring(8));
                    } else if (statement.contains("RETURNING")) {
                        sql.query(statement);
                    } else {
                        sql.update(statement);
                    }
                }
                return true;
            });
            Commit commit = Objects.requireNonNull(trial.commit(), () -> statements + ": " + trial.thrown());
            Reply reply = applies
                    ? member.append(Request.newBuilder().setCommit(commit).build())
                    : Reply.getDefaultInstance();
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            try (OutputStream out = new DeflaterOutputStream(bytes)) {
                commit.writeTo(out);
            }
            Files.writeString(
                    Path.of(TARGET, "commits.tsv"),
                    key + (applies ? member.describe(reply) : "-") + "\t"
                            + Base64.getEncoder().encodeToString(bytes.toByteArray()) + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
            return new Made(commit, reply);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
