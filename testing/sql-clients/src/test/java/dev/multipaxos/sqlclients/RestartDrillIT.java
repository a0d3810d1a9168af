package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sqlclients.JavaProcess.Signal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Restarts members and clients under load, with default settings, and checks that each acknowledged transaction has
 * taken effect once. It prints how long each restart has paused the writes. {@code bin/drill restarts} sets
 * {@code drill.rounds}, and each round restarts every process with each signal. Without that property, only the leader
 * and one client are restarted.
 */
@Tag("extended")
class RestartDrillIT {
    private static final int ROUNDS = Integer.getInteger("drill.rounds", 0);
    private static final int CLIENTS = 2;

    /** How many transactions each client commits before the next restart. */
    private static final int COMMITS_BETWEEN = ROUNDS > 0 ? 150 : 10;

    /** The time from a signal until the replacement works, and the clients that ran throughout. */
    private record Restart(String name, long fromMillis, long toMillis, List<LedgerProcess> survivors) {}

    private final Path directory = Deployment.newDirectory("restarts");
    private final MemberProcesses members = new MemberProcesses(directory, "-D" + MemberMain.DEFAULT_TIMING + "=true");
    private final List<LedgerProcess> running = new ArrayList<>();
    private final List<LedgerProcess> everStarted = new ArrayList<>();
    private final List<Restart> restarts = new ArrayList<>();

    @AfterEach
    void killAll() {
        running.forEach(JavaProcess::kill);
        members.all().forEach(JavaProcess::kill);
    }

    @Test
    @Timeout(value = 1, unit = TimeUnit.HOURS) // Each wait has its own limit.
    void a_rolling_restart_loses_and_doubles_no_transaction() throws Exception {
        members.awaitLeader();
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.executeUpdate(LedgerMain.SCHEMA);
        }
        while (running.size() < CLIENTS) {
            running.add(startClient());
        }
        awaitSteadyLoad();
        measure("none", running, System.currentTimeMillis());
        for (int round = 0; round < Math.max(1, ROUNDS); round++) {
            for (Signal signal : Signal.values()) {
                restartAll(signal);
            }
        }
        for (LedgerProcess client : running) {
            client.stopInTransaction(Signal.SIGKILL);
        }

        List<LedgerOutcome> outcomes = everStarted.stream()
                .flatMap(client -> client.outcomes().stream())
                .toList();
        printReport(outcomes);
        // A killed client's last commit may still take effect, so all queries must read one snapshot.
        try (Connection snapshot = connect()) {
            snapshot.setReadOnly(true);
            snapshot.setAutoCommit(false);
            check(snapshot, outcomes);
        }
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(members.url() + "?timeout=1m");
    }

    private LedgerProcess startClient() {
        Path log = directory.resolve("client-" + (everStarted.size() + 1) + ".log");
        LedgerProcess client = new LedgerProcess(log, members.url());
        everStarted.add(client);
        return client;
    }

    /** Begins with the leader, which is the worst order, because its successor is restarted too. */
    private void restartAll(Signal signal) throws InterruptedException {
        MemberProcess first = members.awaitLeader();
        restartMember(first, signal);
        if (ROUNDS > 0) {
            for (MemberProcess member : members.allBut(first)) {
                restartMember(member, signal);
            }
        }
        for (int i = 0; i < (ROUNDS > 0 ? CLIENTS : 1); i++) {
            long fromMillis = System.currentTimeMillis();
            running.get(0).stopInTransaction(signal);
            running.remove(0);
            List<LedgerProcess> survivors = List.copyOf(running);
            running.add(startClient());
            measure(signal + " client", survivors, fromMillis);
        }
    }

    private void restartMember(MemberProcess member, Signal signal) throws InterruptedException {
        String role = member.equals(members.awaitLeader()) ? " leader " : " follower ";
        long fromMillis = System.currentTimeMillis();
        member.stop(signal);
        member.start();
        measure(signal + role + member.id, running, fromMillis);
    }

    private void measure(String name, List<LedgerProcess> survivors, long fromMillis) throws InterruptedException {
        awaitSteadyLoad();
        restarts.add(new Restart(name, fromMillis, System.currentTimeMillis(), List.copyOf(survivors)));
    }

    private void awaitSteadyLoad() throws InterruptedException {
        members.awaitLeader();
        for (LedgerProcess client : running) {
            client.awaitMoreCommits(COMMITS_BETWEEN);
        }
    }

    private void printReport(List<LedgerOutcome> outcomes) {
        long[] commitMillis = outcomes.stream()
                .filter(LedgerOutcome::isAcknowledged)
                .mapToLong(LedgerOutcome::endMillis)
                .sorted()
                .toArray();
        String columns = "%-20s %-13s %13s %13s %20s %7s%n";
        System.out.printf(
                columns, "restart", "signal at", "longest pause", "pause from", "slowest transaction", "errors");
        for (Restart restart : restarts) {
            long pauseMillis = 0;
            long pauseFromMillis = restart.fromMillis();
            for (int i = 1; i < commitMillis.length && commitMillis[i] <= restart.toMillis(); i++) {
                if (commitMillis[i] > restart.fromMillis() && commitMillis[i] - commitMillis[i - 1] > pauseMillis) {
                    pauseMillis = commitMillis[i] - commitMillis[i - 1];
                    pauseFromMillis = commitMillis[i - 1];
                }
            }
            List<LedgerOutcome> seen = restart.survivors().stream()
                    .flatMap(client -> client.outcomes().stream())
                    .filter(outcome ->
                            outcome.endMillis() > restart.fromMillis() && outcome.endMillis() <= restart.toMillis())
                    .toList();
            long slowestMillis = seen.stream()
                    .mapToLong(outcome -> outcome.endMillis() - outcome.startMillis())
                    .max()
                    .orElse(0);
            List<LedgerOutcome> errors =
                    seen.stream().filter(outcome -> !outcome.isAcknowledged()).toList();
            System.out.printf(
                    columns,
                    restart.name(),
                    timeOfDay(restart.fromMillis()),
                    pauseMillis + " ms",
                    timeOfDay(pauseFromMillis),
                    slowestMillis + " ms",
                    errors.size());
            errors.forEach(outcome -> System.out.println("    " + outcome.error()));
        }
        System.out.println(commitMillis.length + " transactions were acknowledged. The logs are in " + directory);
    }

    private static LocalTime timeOfDay(long millis) {
        return LocalTime.ofInstant(Instant.ofEpochMilli(millis), ZoneId.systemDefault());
    }

    private static void check(Connection snapshot, List<LedgerOutcome> outcomes) throws SQLException {
        List<String> entries = column(snapshot, "SELECT account || '/' || number FROM entry");
        Set<String> stored = new HashSet<>(entries);
        assertThat(entries.size() - stored.size()).as("doubled entries").isZero();
        assertThat(outcomes.stream().filter(outcome -> outcome.isAcknowledged() && !stored.contains(outcome.entry())))
                .as("lost transactions")
                .isEmpty();
        assertThat(outcomes.stream().filter(outcome -> outcome.isRolledBack() && stored.contains(outcome.entry())))
                .as("failed transactions that have taken effect")
                .isEmpty();
        assertThat(column(snapshot, "SELECT name || ' ' || entries FROM account ORDER BY name"))
                .as("the accounts, which count their entries")
                .isEqualTo(column(
                        snapshot, "SELECT account || ' ' || count(*) FROM entry GROUP BY account ORDER BY account"));
    }

    private static List<String> column(Connection connection, String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values;
    }
}
