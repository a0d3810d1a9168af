package dev.multipaxos.operator.remote;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.wire.catalog.CatalogCodec;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;

/** Asks one host to change the placement of groups, and polls that host until the change is complete. */
public final class PlacementClient {
    private final ClusterProbe probe;
    private final LongConsumer progress;

    public PlacementClient(ClusterProbe probe, LongConsumer progress) {
        this.probe = probe;
        this.progress = progress;
    }

    /** Creates a group for a restore. The group does not start until its data has been uploaded. */
    public void createSeeded(CatalogCommand.Create create) throws IOException {
        run(HostTask.CREATE_SEEDED, create.name(), 0, 0, CatalogCodec.encode(create), List.of());
    }

    /** Sends a command that creates a group on the given hosts, or moves it to them. */
    public void place(String group, List<Integer> hosts, CatalogCommand command) throws IOException {
        run(HostTask.PLACE, group, 0, 0, CatalogCodec.encode(command), hosts);
    }

    public AdminResponse run(HostTask task, String group, int host, int number) throws IOException {
        return run(task, group, host, number, Bytes.EMPTY, task == HostTask.MOVE ? List.of(number) : List.of());
    }

    private AdminResponse run(HostTask task, String group, int host, int number, Bytes body, List<Integer> destinations)
            throws IOException {
        ClusterSurvey survey = probe.survey(id -> false, false);
        if (!probe.isCatalog()) {
            throw new PaxosException.NotExecuted("the members are standalone nodes, not hosts");
        }
        List<Integer> ids =
                survey.members().stream().map(ClusterSurvey.Entry::id).toList();
        for (int destination : destinations) {
            if (!ids.contains(destination)) {
                // Fail now. Otherwise the host that runs the move would assume that the destination is still joining,
                // and would wait for it until the deadline.
                throw new PaxosException.NotExecuted("there is no host " + destination + "; the hosts are " + ids);
            }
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
