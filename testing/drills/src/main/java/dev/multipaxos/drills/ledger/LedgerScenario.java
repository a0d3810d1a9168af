package dev.multipaxos.drills.ledger;

import dev.multipaxos.drills.ledger.Tally.Step;
import dev.multipaxos.ranges.RangeStatus;
import java.io.PrintWriter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The scenario that starts and kills the ledger's processes. Each step waits for the expected effect of the previous
 * step. Used by one thread.
 */
final class LedgerScenario {

    /** How many transfers must be acknowledged to show that the ledger is making progress. */
    private static final int PROGRESS = 25;

    /** The minimum time between two kills. Without it, the run would spend most of its CPU time on starting JVMs. */
    private static final int ROUND_SECONDS = 12;

    private final Processes processes;
    private final LedgerMonitor ledgerMonitor;
    private final ConditionPoller conditionPoller;
    private final PrintWriter out;
    private final Deque<String> clients = new ArrayDeque<>(); // Oldest first.

    LedgerScenario(Processes processes, LedgerMonitor ledgerMonitor, ConditionPoller conditionPoller, PrintWriter out) {
        this.processes = processes;
        this.ledgerMonitor = ledgerMonitor;
        this.conditionPoller = conditionPoller;
        this.out = out;
    }

    /**
     * Runs the clients for at least the given time. The run also continues until a range has split and both a host and
     * a client have been killed.
     */
    void runFor(int seconds) throws InterruptedException {
        while (clients.size() < processes.setup().clients()) {
            clients.add(processes.startClient());
        }
        // The start of the clients' JVMs does not count toward the time.
        conditionPoller.await("the first transfer", () -> processes.tally().count(Step.ACKNOWLEDGED) > 0);
        ledgerMonitor.start();
        awaitProgress();
        conditionPoller.await(
                "a split of the hot account's range (on a slow machine, lower --rate)",
                () -> Books.splits(ledgerMonitor.ranges()) > 0);
        printEvent("the range of the hot account has split automatically");
        do {
            long next = Math.min(seconds, ledgerMonitor.seconds() + ROUND_SECONDS);
            killAndRestart();
            conditionPoller.await("the end of the round", () -> ledgerMonitor.seconds() >= next);
        } while (ledgerMonitor.seconds() < seconds);
        for (String client : clients) {
            processes.stop(client);
        }
    }

    /**
     * Kills a client and the leader of a range together, so that the range's new leader must resolve the client's
     * unfinished transactions.
     */
    private void killAndRestart() throws InterruptedException {
        int leader = conditionPoller.get(
                "a leader of the hot account's range",
                () -> Optional.of(Books.hotRange(ledgerMonitor.ranges()))
                        .map(RangeStatus::leader)
                        .filter(id -> id != 0));
        String client = clients.remove();
        conditionPoller.await(
                "a transfer of " + client, () -> processes.tally(client).open() > 0);
        long open = processes.kill(client);
        processes.kill(processes.host(leader));
        printEvent("kill -9 " + client + ", with " + open + " of its transfers in flight");
        printEvent("kill -9 " + processes.host(leader) + ", which led the hot account's range");
        awaitProgress();

        String host = processes.startHost(leader);
        String successor = processes.startClient();
        clients.add(successor);
        printEvent(host + " restarts, and " + successor + " replaces " + client);
        conditionPoller.await("the start of " + host, () -> processes.serves(host));
        conditionPoller.await(
                "a transfer of " + successor, () -> processes.tally(successor).count(Step.ACKNOWLEDGED) > 0);
        awaitProgress();
    }

    /**
     * Waits for more transfers, and for the monitor to check the total in two more views (snapshot reads). One view is
     * not enough, because it may have started before this call.
     */
    private void awaitProgress() throws InterruptedException {
        long transfers = processes.tally().count(Step.ACKNOWLEDGED) + PROGRESS;
        long views = ledgerMonitor.views() + 2;
        conditionPoller.await(
                PROGRESS + " more transfers", () -> processes.tally().count(Step.ACKNOWLEDGED) >= transfers);
        conditionPoller.await("a view with the correct total", () -> ledgerMonitor.views() >= views);
    }

    private void printEvent(String what) {
        out.println("       " + what);
    }
}
