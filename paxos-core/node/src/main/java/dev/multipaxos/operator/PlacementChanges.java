package dev.multipaxos.operator;

import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.remote.PlacementClient;
import dev.multipaxos.wire.Names;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import java.io.IOException;
import java.util.Collection;
import java.util.List;

/**
 * Changes where the groups of a host cluster run. One host makes each change on the operator's behalf, with the method
 * of {@link dev.multipaxos.PaxosHost} or {@link dev.multipaxos.PaxosGroup} that has the same name. If the hosts have an
 * {@link dev.multipaxos.spi.Authorizer}, the client needs {@link dev.multipaxos.spi.Authorizer.Action#CHANGE_MEMBERS}
 * for the group, or for every group if the method takes no group.
 *
 * <p>Each method blocks until the change is complete. It throws {@link PaxosException.NotExecuted} if the change was
 * refused, and {@link PaxosException.Unavailable} if no host that knows the catalog's leader responds. After {@link
 * PaxosException.OutcomeUnknown} or an interrupt, the hosts may still complete the change.
 */
public final class PlacementChanges {
    private final PlacementClient client;

    PlacementChanges(PlacementClient client) {
        this.client = client;
    }

    /**
     * Creates a group on the given hosts, unless it exists.
     *
     * @param type the name of the group's type
     * @param group the group's name
     * @param hosts the ids of 1 to 9 different hosts
     * @throws IOException if the thread is interrupted
     */
    public void create(String type, String group, Collection<Integer> hosts) throws IOException {
        Names.check("type", type, GroupType.NAME_BYTES_MAX);
        List<Integer> sorted = GroupEntry.checkHosts(hosts);
        client.place(
                Operator.checkName(group),
                sorted,
                new CatalogCommand.CreatePlaced(type, group, sorted, GroupEntry.Seed.NONE));
    }

    /**
     * Moves a group to the given hosts, on which it then stays.
     *
     * @param group the group's name
     * @param hosts the ids of 1 to 9 different hosts
     * @throws IOException if the thread is interrupted
     */
    public void setHosts(String group, Collection<Integer> hosts) throws IOException {
        List<Integer> sorted = GroupEntry.checkHosts(hosts);
        client.place(Operator.checkName(group), sorted, new CatalogCommand.Place(group, sorted));
    }

    /**
     * Moves a replica to another host.
     *
     * @param group the group's name
     * @param from the id of the host that has the replica
     * @param to the id of the new host
     * @throws IOException if the thread is interrupted
     */
    public void move(String group, int from, int to) throws IOException {
        client.run(HostTask.MOVE, Operator.checkName(group), positive("from", from), positive("to", to));
    }

    /**
     * Cancels the move of a group.
     *
     * @param group the group's name
     * @return whether a move was cancelled; false if the group was not moving, or has completed its move
     * @throws IOException if the thread is interrupted
     */
    public boolean cancelMove(String group) throws IOException {
        return client.run(HostTask.CANCEL_MOVE, Operator.checkName(group), 0, 0).slot() != 0;
    }

    /**
     * Changes the number of replicas of a group.
     *
     * @param group the group's name
     * @param replicas the wanted number
     * @throws IOException if the thread is interrupted
     */
    public void setReplicas(String group, int replicas) throws IOException {
        client.run(HostTask.SET_REPLICAS, Operator.checkName(group), 0, positive("replicas", replicas));
    }

    /**
     * Spreads the groups evenly over the hosts.
     *
     * @throws IOException if the thread is interrupted
     */
    public void spread() throws IOException {
        client.run(HostTask.SPREAD, "", 0, 0);
    }

    /**
     * Moves all groups off a host, and removes the host from the cluster. The host need not be running.
     *
     * @param host the id of the host
     * @throws IOException if the thread is interrupted
     */
    public void retire(int host) throws IOException {
        client.run(HostTask.RETIRE, "", positive("host", host), 0);
    }

    private static int positive(String name, int value) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " must be positive, not " + value);
        }
        return value;
    }
}
