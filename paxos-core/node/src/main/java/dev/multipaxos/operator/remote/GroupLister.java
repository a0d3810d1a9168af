package dev.multipaxos.operator.remote;

import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.GroupListing;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.GroupPage;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads one host's list of groups, page by page. An instance reads one listing. */
public final class GroupLister {
    private static final int PAGE_BYTES = 512 << 10;

    private final AdminClient requests;
    private final String host;
    private final List<GroupInfo> groups = new ArrayList<>();
    private boolean isFiltered;

    private GroupLister(AdminClient requests, String host) {
        this.requests = requests;
        this.host = host;
    }

    /** {@return the groups in the host's copy of the catalog, which may be outdated} */
    public static CompletableFuture<GroupListing> local(AdminClient requests, String host) {
        return new GroupLister(requests, host).readAfter(0);
    }

    /** {@return the groups, from the first host that confirms with a read barrier that its catalog is up to date} */
    public static GroupListing current(ClusterProbe catalog) throws IOException {
        ClusterSurvey survey = catalog.survey(id -> false, true);
        if (!catalog.isCatalog()) {
            throw new PaxosException.Unavailable(
                    "the members are standalone nodes, which have no named groups. Only hosts have them");
        }
        StringBuilder failures = new StringBuilder(ClusterProbe.failures(survey));
        for (ClusterSurvey.Entry member : survey.responding()) {
            try {
                Waits.await(catalog.requests().readIndex(member.reachedAt()));
                return Waits.await(local(catalog.requests(), member.reachedAt()));
            } catch (PaxosException.Unavailable e) {
                failures.append("\n  ").append(e.getMessage());
            }
        }
        throw new PaxosException.Unavailable("no host could provide an up-to-date list of the groups:" + failures);
    }

    private CompletableFuture<GroupListing> readAfter(int group) {
        return requests.sendToHost(host, id -> new HostRequest(id, HostTask.LIST_GROUPS, "", 0, group), PAGE_BYTES)
                .thenCompose(response -> {
                    GroupPage page = decode(response);
                    isFiltered |= page.filtered();
                    for (GroupPage.Row row : page.groups()) {
                        groups.add(new GroupInfo(
                                row.id(),
                                row.name(),
                                row.type(),
                                row.hosts(),
                                row.moving(),
                                row.preferred(),
                                row.replica().isEmpty() ? null : StatusText.readGroup(row.replica()),
                                row.placed()));
                    }
                    return page.next() > group
                            ? readAfter(page.next())
                            : CompletableFuture.completedFuture(new GroupListing(groups, !isFiltered));
                });
    }

    private GroupPage decode(AdminResponse response) {
        try {
            return GroupPage.decode(AdminClient.requireOk(host, response).body());
        } catch (WireException e) {
            throw new PaxosException.Unavailable(host + ": its response cannot be read: " + e.getMessage());
        }
    }
}
