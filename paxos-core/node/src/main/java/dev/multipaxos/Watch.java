package dev.multipaxos;

import java.util.concurrent.CompletableFuture;

/**
 * A subscription that notifies a listener whenever the result of a query changes. Notifications continue until the
 * watch {@linkplain #ended ends}. Create a watch with {@link StateReader#watch} on a member, or with {@link
 * RemoteGroup#watch} on a client.
 *
 * <table>
 *   <caption>How events affect a watch</caption>
 *   <tr><th scope="col">event</th> <th scope="col">watch on a {@link RemoteGroup}</th> <th scope="col">watch on a
 *       {@link LocalGroup}</th></tr>
 *   <tr><td>The replica stops, restarts or moves to another host</td> <td>continues on any replica</td> <td>ends with
 *       {@code NodeStopped}</td></tr>
 *   <tr><td>The cluster is restored from a backup</td> <td>ends with {@code Unavailable}. Create a new
 *       client</td> <td>has already ended, when its replica stopped</td></tr>
 *   <tr><td>The group has no majority</td> <td>delivers nothing until the majority returns, and logs a warning after 30
 *       s</td> <td>is silent until the majority returns</td></tr>
 *   <tr><td>The group does not exist</td> <td>ends with {@code NotHere}</td> <td>ends with {@code NotHere}</td></tr>
 *   <tr><td>The group is removed</td> <td>ends with {@code NotHere}, even if a new group already has the name</td>
 *       <td>ends with {@code NodeStopped}</td></tr>
 *   <tr><td>The query or the listener throws</td> <td>logs the exception and continues</td> <td>ends with that
 *       exception</td></tr>
 *   <tr><td>The query has stopped a member with a {@link StoreFailedException}</td> <td>ends with {@code
 *       QueryFailed}</td> <td>does not apply</td></tr>
 *   <tr><td>The client already has as many watches as its {@code inFlight} allows</td> <td>ends at once with {@code
 *       Overloaded}</td> <td>does not apply</td></tr>
 *   <tr><td>The client is closed</td> <td>ends with {@code NodeStopped}</td> <td>does not apply</td></tr>
 * </table>
 *
 * <p>A watch never continues with a later group of the same name, because the new group's log starts from the
 * beginning, and the results would seem to go back in time. Start a new watch instead.
 */
public interface Watch extends AutoCloseable {

    /**
     * Reports the end of the watch, after which the listener receives no further results.
     *
     * @return a future that completes normally when the watch is closed. It fails with {@link PaxosException.NotHere}
     *     if the group does not exist or was removed, and with {@link PaxosException.NodeStopped} if the client is
     *     closed. On a member, the future fails with {@code NodeStopped} when the replica stops, is removed or leaves
     *     its host. If the query or the listener throws an exception on a member, the future fails with that exception.
     *     The default implementation, which no watch of this library uses, returns a future that never completes
     */
    default CompletableFuture<Void> ended() {
        return new CompletableFuture<>();
    }

    /**
     * Ends the watch without blocking. A listener call in progress is not interrupted. This method may be called from
     * any thread, including the thread that runs the listener.
     */
    @Override
    void close();
}
