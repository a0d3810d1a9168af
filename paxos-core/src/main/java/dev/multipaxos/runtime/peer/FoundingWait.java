package dev.multipaxos.runtime.peer;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.PaxosException.StorageRefused.Reason;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.wire.Confirmed;
import dev.multipaxos.wire.Edge;
import dev.multipaxos.wire.Hello;
import dev.multipaxos.wire.Hello.Cause;
import java.util.List;
import java.util.TreeSet;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps a storage that was just formatted from voting, promising and campaigning, until more than half of the <i>other</i>
 * founders have it on their disks as this node's first ({@code docs/internals/protocol.md} §8, Identity). Of two storages of one node at most
 * one gets that far, so a disk that was wiped, or a twin, cannot vote a second time where the first has voted.
 *
 * <p>It stands in front of the core, which is not asked before. That it is over is a record, so it is waited for once in the life
 * of a storage. Owned by the event loop.
 */
public final class FoundingWait {
    private static final Logger LOG = NodeLog.of(FoundingWait.class);
    private static final long SAY_NANOS = 5_000_000_000L;
    private static final long SAY_NANOS_MAX = 60_000_000_000L;

    private final NodeIdentity identity;
    private final IntConsumer asks;
    private final long askNanos;
    private final int needed;
    private final TreeSet<Integer> silent = new TreeSet<>(); // founders who have not said that they know this storage
    private int agreed; // founders who have

    private boolean over;
    private boolean enough; // agreed; the record of it may not be durable yet
    private volatile List<Integer> awaited;
    private long askedNanos;
    private long saidNanos;
    private long sayNanos = SAY_NANOS;

    /**
     * Begins.
     *
     * @param identity who the node is
     * @param asks asks a founder whether this storage is on its disk
     * @param confirmed whether the journal says that it is over
     * @param askNanos how often a founder that says nothing is asked
     * @param nowNanos the time
     */
    public FoundingWait(NodeIdentity identity, IntConsumer asks, boolean confirmed, long askNanos, long nowNanos) {
        this.identity = identity;
        this.asks = asks;
        this.askNanos = askNanos;
        this.askedNanos = nowNanos;
        this.saidNanos = nowNanos;
        identity.founding().members().stream()
                .map(founder -> founder.node())
                .filter(node -> node != identity.node())
                .forEach(silent::add);
        this.needed = identity.isFounder(identity.node()) ? needed(silent.size()) : 0; // the log vouches for others
        this.over = confirmed || needed == 0;
        this.awaited = over ? List.of() : List.copyOf(silent);
    }

    /** More than half, so that two storages of one node cannot both have them; who founds alone has nobody to ask. */
    private static int needed(int others) {
        return others == 0 ? 0 : others / 2 + 1;
    }

    /** {@return whether this storage may vote} */
    public boolean isOver() {
        return over;
    }

    /** {@return the founders who have not said that they know this storage, ascending; none once it may vote. Any thread} */
    public List<Integer> awaited() {
        return awaited;
    }

    /** Asks those who have said nothing, now and then. */
    public void ask(long nowNanos) {
        if (over || enough) {
            return;
        }
        if (nowNanos - askedNanos >= askNanos) {
            askedNanos = nowNanos;
            silent.forEach(asks::accept);
        }
        if (nowNanos - saidNanos >= sayNanos) {
            saidNanos = nowNanos;
            sayNanos = Math.min(2 * sayNanos, SAY_NANOS_MAX);
            LOG.info(
                    "node {} starts for the first time and waits until {} more of nodes {} run and have its storage on their disks; "
                            + "it does not vote before. If an address in the list of members is wrong, correct it on all of them and start"
                            + " them again, on the same directories",
                    identity.node(),
                    needed - agreed,
                    silent);
        }
    }

    /** {@return whether a founder's word completes the number: then {@link #record} must be written} */
    public boolean agrees(int from, Edge.PinReply reply) {
        if (over || enough || reply.storageId() != identity.storageId() || !silent.remove(from)) {
            return false;
        }
        agreed++;
        awaited = List.copyOf(silent);
        enough = agreed >= needed;
        return enough;
    }

    /**
     * Judges a peer's word that this storage is never let in. An old copy has been seen to be one, and of another storage the word
     * of one founder is enough before this one was confirmed. Afterwards it is not: then more than half of the others know this
     * storage as the first, and who says otherwise met a twin, and is alone with it. Of who is no founder nobody says it but by the log.
     *
     * @param refusal what the peer says, about this very storage
     * @return what stops the node; null if nothing does
     */
    @Nullable
    public StorageRefused judge(Hello.Refusal refusal) {
        Cause cause = refusal.exclusion() == null
                ? Cause.ANOTHER_STORAGE
                : refusal.exclusion().cause();
        if (cause == Cause.REMOVED) { // which nobody says who has not read it in the log
            return removed(identity.node(), " The other member said: " + fact(refusal));
        }
        if (cause == Cause.ANOTHER_STORAGE && !identity.isFounder(identity.node())) { // so the log names that one
            return new StorageRefused(
                    Reason.LOST_MEMORY,
                    "node id " + identity.node()
                            + " belongs to another machine, or to another directory of this one, which is a member. If this node was"
                            + " one, start it with the directory that it had, and only once. If not, start it with an empty directory and"
                            + " a new id, by join(…): two that join at the same time may find the same id free. The other member said: "
                            + fact(refusal));
        }
        boolean old = cause == Cause.OLD_COPY;
        if (!old && over) {
            return null;
        }
        return old
                ? new StorageRefused(
                        Reason.OLD_COPY,
                        "the directory of node " + identity.node()
                                + " is an old copy, or another process runs on a copy of it. Start the node with the original, and only"
                                + " once. If the original is lost, this member is lost, too; the others go on as long as they are a"
                                + " majority. The other member said: " + fact(refusal))
                : new StorageRefused(
                        Reason.LOST_MEMORY,
                        "node " + identity.node()
                                + " has lost its memory, or was started twice: the other members know it with another directory. Start it with"
                                + " that one, and only once. If that directory is lost, this member is lost, too; the others go on as long"
                                + " as they are a majority. If this cluster has never served a call, empty the directories of all members"
                                + " and start them again. The other member said: " + fact(refusal));
    }

    /** {@return what stops a node that is no member any more, and never will be} */
    public static StorageRefused removed(int node, String said) {
        return new StorageRefused(
                Reason.REMOVED,
                "node " + node
                        + " was removed from the cluster: it is not needed any more, and its directory can be deleted."
                        + " Remove the service that starts it. To use the machine again, start it with an empty directory and a"
                        + " new node id, by join(…), and add that." + said);
    }

    /** {@return what a refusal says before its advice, which is the same as here} */
    private static String fact(Hello.Refusal refusal) {
        return refusal.reason().split("\\. ", 2)[0];
    }

    /** {@return what makes it last} */
    public Confirmed record() {
        return new Confirmed(identity.storageId());
    }

    /** The record is durable. */
    public void confirmed() {
        over = true;
        awaited = List.of();
        LOG.info("node {} votes from now on: {} of the other founders know its storage", identity.node(), agreed);
    }
}
