package dev.multipaxos.examples.ledger;

import dev.multipaxos.examples.ledger.Tally.Step;
import dev.multipaxos.ranges.RangeStatus;
import java.io.PrintWriter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** What happens to the processes. Each step waits for what the last one must lead to. Used by one thread. */
final class Story {
    private static final int CLIENTS = 3;

    /** So many acknowledged transfers show that the work goes on. */
    private static final int PROGRESS = 25;

    private final Processes processes;
    private final Onlooker onlooker;
    private final Patience patience;
    private final PrintWriter out;
    private final Deque<String> clients = new ArrayDeque<>(); // the eldest first

    Story(Processes processes, Onlooker onlooker, Patience patience, PrintWriter out) {
        this.processes = processes;
        this.onlooker = onlooker;
        this.patience = patience;
        this.out = out;
    }

    /** Has the clients work for so long, or until a range has split and a host and a client have been killed. */
    void tell(int seconds) throws InterruptedException {
        while (clients.size() < CLIENTS) {
            clients.add(processes.startClient());
        }
        awaitProgress();
        patience.await("a split of the hot account's range", () -> Books.splits(onlooker.ranges()) > 0);
        say("the range of the hot account has split by itself");
        do {
            killAndRestart();
        } while (onlooker.seconds() < seconds);
        for (String client : clients) {
            processes.stop(client);
        }
    }

    /** Both die at once, so that another leader has to settle what the client has left. */
    private void killAndRestart() throws InterruptedException {
        int leader = patience.get(
                "a leader of the hot account's range",
                () -> Optional.of(Books.hotRange(onlooker.ranges()))
                        .map(RangeStatus::leader)
                        .filter(id -> id != 0));
        String client = clients.remove();
        patience.await("a transfer of " + client, () -> processes.tally(client).open() > 0);
        long open = processes.kill(client);
        processes.kill(Processes.host(leader));
        say("kill -9 " + client + ", with " + open + " of its transfers open");
        say("kill -9 " + Processes.host(leader) + ", which led the hot account's range");
        awaitProgress();

        String host = processes.startHost(leader);
        String successor = processes.startClient();
        clients.add(successor);
        say(host + " starts again, and " + successor + " in the place of " + client);
        patience.await("the start of " + host, () -> processes.serves(host));
        patience.await(
                "a transfer of " + successor, () -> processes.tally(successor).count(Step.ACKNOWLEDGED) > 0);
        awaitProgress();
    }

    /** Waits for more transfers, and for a view that has begun after now: one may be under way. */
    private void awaitProgress() throws InterruptedException {
        long transfers = processes.tally().count(Step.ACKNOWLEDGED) + PROGRESS;
        long views = onlooker.views() + 2;
        patience.await(PROGRESS + " more transfers", () -> processes.tally().count(Step.ACKNOWLEDGED) >= transfers);
        patience.await("the total by a view", () -> onlooker.views() >= views);
    }

    private void say(String what) {
        out.println("       " + what);
    }
}
