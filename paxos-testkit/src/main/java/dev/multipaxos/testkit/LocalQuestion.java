package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport.Answer;
import dev.multipaxos.spi.Transport.Verdict;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A one-shot request from one node of a {@link LocalNetwork} to another, sent as a client. Owned by the requester's
 * thread.
 */
final class LocalQuestion {
    private static final long LIMIT_SECONDS = 5;

    private final LocalNetwork network;
    private final int from;
    private final int to;
    private final String address;
    private final Bytes hello;
    private final Bytes question;
    private final Answer answer;
    private final long askedNanos = System.nanoTime();

    private @Nullable LocalTransport target; // null until connected
    private long connection;
    private boolean over;
    private volatile @Nullable Bytes frame; // the first response frame; written by the target's thread
    private volatile boolean hungUp; // written by the target's thread

    /**
     * Creates a request without sending it.
     *
     * @throws IllegalArgumentException if the address is not a valid node address
     */
    LocalQuestion(LocalNetwork network, int from, String address, Bytes hello, Bytes question, Answer answer) {
        this.network = network;
        this.from = from;
        this.to = LocalNetwork.nodeAt(address);
        this.address = address;
        this.hello = hello;
        this.question = question;
        this.answer = answer;
    }

    /** Advances the request if possible. Returns whether it has finished and the callback was notified. */
    boolean look() {
        LocalTransport dialled = target;
        if (dialled == null) {
            dial();
            return over;
        }
        // Check this first, so that a frame sent before the close is not missed.
        boolean gone = hungUp || network.find(to) != dialled;
        Bytes arrived = frame;
        if (arrived != null) {
            over = true;
            dialled.clientLeft(connection);
            answer.answered(arrived);
        } else if (gone) {
            fail("the connection was closed before a response arrived");
        } else if (System.nanoTime() - askedNanos > TimeUnit.SECONDS.toNanos(LIMIT_SECONDS)) {
            dialled.clientLeft(connection);
            fail("no response within " + LIMIT_SECONDS + " s");
        }
        return over;
    }

    private void dial() {
        LocalTransport found = network.find(to);
        if (found == null || network.isCut(from, to)) {
            fail("unreachable: no node is listening at this address");
            return;
        }
        Verdict verdict = found.judgeClient("local-" + from, hello);
        if (verdict == null) {
            fail("the connection was closed before a response arrived");
        } else if (verdict.refusal() != null) {
            fail("connection rejected: " + verdict.refusal());
        } else {
            target = found;
            connection = found.admitClient(this::heard, () -> hungUp = true);
            found.fromClient(connection, question);
        }
    }

    private void heard(Bytes arrived) {
        if (frame == null && !network.isCut(from, to)) {
            frame = arrived;
        }
    }

    /** Fails the request. */
    void fail(String why) {
        over = true;
        answer.failed(address + ": " + why);
    }
}
