package dev.multipaxos;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Calls a group through its replica in this process. {@link PaxosNode} implements this interface for a standalone
 * cluster, and {@link PaxosGroup} implements it for a group of a {@link PaxosHost}. For a group of a host, the methods
 * of this interface identify each member by the id of its host.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public interface LocalGroup<C, R extends @Nullable Object> extends GroupHandle<C, R> {

    /**
     * Returns a typed reader of the state machine, for reads and watches. An example is {@code
     * group.reader(Counter.class).read(Consistency.LINEARIZABLE, counter -> counter.value())}. The reader can be
     * reused.
     *
     * @param type the class of the state machine, or a supertype. The state machine may be wrapped in any number of
     *     {@link StateMachineWrapper}s
     * @param <S> the type of the state machine
     * @throws IllegalArgumentException if the state machine is not of this type; the message states both classes. If a
     *     group is not running on this host yet, the reads fail with this exception instead
     */
    <S> StateReader<S> reader(Class<S> type);

    /**
     * Takes a snapshot of this replica's state machine, so that the log before the snapshot can be deleted as
     * {@link Retention} allows. Snapshots are taken automatically as the journal grows. Use this method to take an
     * extra one, for example before maintenance. If a snapshot is already in progress, the call causes a second
     * snapshot only if a slot has been applied since the first snapshot began.
     *
     * @return a future that completes once the snapshot is durable. Its value is the last slot in the snapshot, or 0 if
     *     no slot has been applied. The future fails immediately with {@link PaxosException.Overloaded}, or later with
     *     {@link PaxosException.NodeStopped} or {@link PaxosException.SnapshotFailed}. A failed snapshot changes
     *     nothing
     */
    CompletableFuture<Long> snapshot();

    /**
     * Transfers leadership to the most up-to-date member, with the {@linkplain #defaultDeadline default timeout}.
     *
     * @return a future that completes with the new leader's id; see {@link #transferLeadership(int)}
     */
    CompletableFuture<Integer> transferLeadership();

    /**
     * Transfers leadership to a given member, for example before the current leader is stopped. Any member accepts this
     * call. No request fails during the transfer: commands and linearizable reads wait a few milliseconds for the new
     * leader. If the transfer does not finish within the election timeout, {@link Timing#electionTimeout}, the current
     * leader remains the leader. A node's priority, a group's {@linkplain PaxosGroup#prefer preferred leader} or the
     * load of the hosts may move the leadership again later.
     *
     * @param member the id of the new leader, or for a {@link PaxosGroup} the id of its host. The call has no effect if
     *     that member already leads
     * @return a future that completes with the new leader's id once this replica learns of that leader. The id differs
     *     from {@code member} if the requested member failed during the transfer. The future fails immediately with
     *     {@link PaxosException.Overloaded}, or later with {@link PaxosException.NodeStopped} or {@link
     *     PaxosException.Unavailable}. The message of {@code Unavailable} states why the transfer failed
     * @throws IllegalArgumentException if the id is not positive
     */
    CompletableFuture<Integer> transferLeadership(int member);

    /**
     * Returns the last slots of this replica's log, for diagnostic pages and tests. Each call occupies the protocol
     * thread for a few microseconds.
     *
     * @param count the maximum number of slots, from 1 to 128
     * @return the last slots that the replica knows of, in ascending order. The future fails immediately with {@link
     *     PaxosException.Overloaded}, or later with {@link PaxosException.Unavailable} or {@link
     *     PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the count is out of range
     */
    CompletableFuture<List<LogSlot>> lastSlots(int count);

    /**
     * Calls {@code work} for each term in which this member leads, including the current term. The call is made on a
     * thread of its own, after this member has applied all commands that were chosen before the term. The end of the
     * term interrupts that thread, and the next call waits until the previous one has returned. On a host, the
     * registration applies to every replica of the group that the host has, now or later.
     *
     * <p>An exception after the end of the term is a normal end. If {@code work} throws because a call has failed
     * temporarily, its {@link LeaderTerm} ends, and it is called again after a pause. Any other exception ends the
     * registration, which the member's health reports as {@link NodeHealth.Reason#WORK_FAILED}. See {@code
     * docs/guide/leader-hooks.md}.
     *
     * <p>The work may also start its task elsewhere and return. The next call then waits for the callbacks of {@link
     * LeaderTerm#ended} and for the term's subscriptions too. The thread's name is {@code paxos-leader-work}, or {@code
     * paxos-leader-work-GROUP} on a host. Logs and health name the work after the class that contains its function. To
     * choose the name, override the function's {@code toString}.
     *
     * <p><b>Supervision.</b> The same rules apply to leader work, to {@linkplain ChangeFeed#subscribe subscriptions},
     * and to the elections and {@code Locks.observe} of the module {@code paxos-locks}.
     *
     * <table>
     *   <caption>How events affect supervised work</caption>
     *   <tr><th scope="col">event</th> <th scope="col">result</th></tr>
     *   <tr><td>The term ends, or the election's lock is lost</td> <td>The work runs again in the next term</td></tr>
     *   <tr><td>A call fails with {@code Unavailable}, {@code Overloaded}, {@code OutcomeUnknown}, {@code
     *       SessionExpired}, {@code DiskFull} or {@code TimeoutException}, however it is wrapped</td> <td>The work
     *       starts again after a pause of up to 5 s. Leader work gets a new {@link LeaderTerm}, which has the same
     *       token if the member has kept the leadership. On a member, {@code NotHere} and {@code NodeStopped} from a
     *       replica that has moved count as such failures too</td></tr>
     *   <tr><td>A subscription's handler, an election's task or an observer's listener throws another
     *       exception</td> <td>The work starts again in the same way</td></tr>
     *   <tr><td>Leader work throws another exception, or any work throws an {@code Error}</td> <td>The work stops
     *       permanently</td></tr>
     *   <tr><td>A cursor is truncated or deleted, or a command of the feed cannot be decoded</td> <td>The subscription
     *       stops permanently. If it belongs to a term, so does the leader work on that member</td></tr>
     *   <tr><td>The member has not joined yet, the group does not exist yet, or the host has no replica</td> <td>The
     *       work waits, and starts within a second after the replica does. It thus follows the group through moves and
     *       rebuilds</td></tr>
     *   <tr><td>The group is removed</td> <td>The work stops permanently. Register it again for a new group of the
     *       same name</td></tr>
     *   <tr><td>The node, host or client is closed</td> <td>The work is closed first, and {@linkplain PaxosNode#close
     *       awaited}. Its {@link Watch#ended} fails with {@code NodeStopped}</td></tr>
     *   <tr><td>Most of a client's configured servers belong to another cluster, as after a restore</td> <td>The
     *       client's work stops permanently. Create a new client</td></tr>
     * </table>
     *
     * <p>Work that stops permanently logs the reason and fails its {@link Watch#ended}. A node or host reports {@code
     * WORK_FAILED} in four cases:
     *
     * <ul>
     *   <li>The work has stopped permanently. The warning ends when the work is closed, or when the same function,
     *       cursor or election is registered again.
     *   <li>The work has failed five times in a row. The warning ends when the work makes progress, or has run for
     *       30 s.
     *   <li>A run has not returned 10 s after its term. The warning ends when that run returns.
     *   <li>The group has not existed for 10 s since the registration. The warning ends when the group is created.
     * </ul>
     *
     * @param work does the work until the term ends, or starts work that stops when {@link LeaderTerm#ended} completes
     * @return the registration. It also ends when the caller closes it, when the node or host stops, and when the group
     *     is removed. {@link Watch#ended} reports the reason
     */
    default Watch whileLeading(Consumer<? super LeaderTerm<C, R>> work) {
        throw new UnsupportedOperationException(getClass().getName() + " does not implement whileLeading");
    }
}
