package dev.multipaxos.sql.server;

import dev.multipaxos.Consistency;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.RemoteChannel;

/**
 * The channel of a session in a member. While a full disk keeps the member from following the log, reads that need the
 * latest state go to the leader. A cursor or snapshot stays where it began.
 */
final class ForwardingChannel implements Endpoint.Channel {
    private final Endpoint.Channel local;
    private final RemoteChannel toLeader;
    private final ServiceLink<?, ?> link;
    private volatile Endpoint.Channel current;
    private Endpoint.Channel ofSnapshot;

    ForwardingChannel(Endpoint.Channel local, RemoteChannel toLeader, ServiceLink<?, ?> link) {
        this.local = local;
        this.toLeader = toLeader;
        this.link = link;
        this.current = local;
        this.ofSnapshot = local;
    }

    @Override
    public Response write(Write write) {
        current = local;
        return local.write(write);
    }

    @Override
    public Response read(Read read) {
        if (!read.hasStatement() && read.getCursor() == 0) { // It closes cursors or the snapshot, in either place.
            local.read(read);
            return toLeader.read(read);
        }
        current = channelFor(read);
        if (read.getSnapshot() == Read.Snapshot.BEGIN) {
            ofSnapshot = current;
        }
        return current.read(read);
    }

    private Endpoint.Channel channelFor(Read read) {
        if (!read.hasStatement()) {
            return toLeader.hasCursor(read.getCursor()) ? toLeader : local;
        } else if (read.getSnapshot() == Read.Snapshot.CONTINUE) {
            return ofSnapshot;
        }
        boolean isLocal = read.getConsistency().equals(Consistency.LOCAL.name());
        return link.isOutOfSpace() && !link.isLeader() && !isLocal ? toLeader : local;
    }

    @Override
    public void cancel() {
        current.cancel();
    }
}
