package dev.multipaxos.operator;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.HostTask;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;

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
    private final ClusterProbe probe;
    private final LongConsumer progress;

    PlacementChanges(ClusterProbe probe, LongConsumer progress) {
        this.probe = probe;
        this.progress = progress;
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
        run(HostTask.MOVE, Operator.checkName(group), positive("from", from), positive("to", to));
    }

    /**
     * Cancels the move of a group.
     *
     * @param group the group's name
     * @return whether a move was cancelled; false if the group was not moving, or has completed its move
     * @throws IOException if the thread is interrupted
     */
    public boolean cancelMove(String group) throws IOException {
        return run(HostTask.CANCEL_MOVE, Operator.checkName(group), 0, 0).slot() != 0;
    }

    /**
     * Changes the number of replicas of a group.
     *
     * @param group the group's name
     * @param replicas the wanted number
     * @throws IOException if the thread is interrupted
     */
    public void setReplicas(String group, int replicas) throws IOException {
        run(HostTask.SET_REPLICAS, Operator.checkName(group), 0, positive("replicas", replicas));
    }

    /**
     * Spreads the groups evenly over the hosts.
     *
     * @throws IOException if the thread is interrupted
     */
    public void spread() throws IOException {
        run(HostTask.SPREAD, "", 0, 0);
    }

    /**
     * Moves all groups off a host, and removes the host from the cluster. The host need not be running.
     *
     * @param host the id of the host
     * @throws IOException if the thread is interrupted
     */
    public void retire(int host) throws IOException {
        run(HostTask.RETIRE, "", positive("host", host), 0);
    }

    private static int positive(String name, int value) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " must be positive, not " + value);
        }
        return value;
    }

    /** Creates a group for a restore. The group does not start until its data has been uploaded. */
    void createSeeded(CatalogCommand.Create create) throws IOException {
        run(HostTask.CREATE_SEEDED, create.name(), 0, 0, CatalogCodec.encode(create));
    }

    private AdminResponse run(HostTask task, String group, int host, int number) throws IOException {
        return run(task, group, host, number, Bytes.EMPTY);
    }

    private AdminResponse run(HostTask task, String group, int host, int number, Bytes body) throws IOException {
        ClusterSurvey survey = probe.survey(id -> false, false);
        if (!probe.isCatalog()) {
            throw new PaxosException.NotExecuted("the members are standalone nodes, not hosts");
        }
        List<Integer> ids =
                survey.members().stream().map(ClusterSurvey.Entry::id).toList();
        if (task == HostTask.MOVE && !ids.contains(number)) {
            // Fail now. Otherwise the host that runs the move would assume that the destination is still joining, and
            // would wait for it until the deadline.
            throw new PaxosException.NotExecuted("there is no host " + number + "; the hosts are " + ids);
        }
        String address = selectHost(survey, host);
        AdminResponse response;
        try {
            response = send(address, task, group, host, number, body);
            for (long moves = 0; response.status() == Status.UNKNOWN; ) {
                if (response.bytes() != moves) {
                    moves = response.bytes();
                    progress.accept(moves);
                }
                Waits.pause(AdminClient.RETRY_MILLIS);
                response = send(address, HostTask.POLL, "", 0, (int) response.slot(), Bytes.EMPTY);
            }
        } catch (PaxosException.Unavailable e) {
            throw unknown(String.valueOf(e.getMessage()));
        }
        if (response.status() == Status.QUERY_FAILED) {
            throw unknown(address + ": " + AdminClient.reason(response));
        } else if (response.status() != Status.OK) {
            throw new PaxosException.NotExecuted(AdminClient.reason(response));
        }
        return response;
    }

    private static PaxosException unknown(String why) {
        return new PaxosException.OutcomeUnknown(
                "the outcome of the change is unknown, and the hosts may still complete it: " + why);
    }

    private AdminResponse send(String address, HostTask task, String group, int host, int number, Bytes body)
            throws IOException {
        return Waits.await(
                probe.requests().sendToHost(address, id -> new HostRequest(id, task, group, host, number, body), 0));
    }

    /**
     * {@return the address of a responding host that knows the catalog's leader} The host {@code avoided} is tried
     * last, because the change may retire that host, and a retired host stops.
     */
    private String selectHost(ClusterSurvey survey, int avoided) throws IOException {
        List<ClusterSurvey.Entry> hosts = survey.members().stream()
                .filter(host -> !host.reachedAt().isEmpty())
                .sorted(Comparator.comparing((ClusterSurvey.Entry host) -> host.id() == avoided)
                        .thenComparing(host -> !host.failure().equals(ClusterProbe.NOT_REQUESTED)))
                .toList();
        StringBuilder failures = new StringBuilder();
        for (ClusterSurvey.Entry host : hosts) {
            try {
                if (Waits.await(probe.identify(host.reachedAt())).leader() != 0) {
                    return host.reachedAt();
                }
                failures.append("\n  ").append(host.reachedAt()).append(": it knows no leader of the catalog");
            } catch (PaxosException.Unavailable e) {
                failures.append("\n  ").append(e.getMessage());
            }
        }
        throw new PaxosException.Unavailable(
                "no change was made, because the catalog needs a majority of all hosts:" + failures);
    }
}
