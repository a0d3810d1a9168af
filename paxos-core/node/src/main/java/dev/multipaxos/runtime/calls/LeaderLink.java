package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.replication.peer.PeerLinks;

/** Decides whether a request to the leader that has had no response is sent again. Owned by the event loop. */
public interface LeaderLink {

    /** A link without measurements, on which every overdue request counts as lost. */
    LeaderLink UNMEASURED = new LeaderLink() {
        @Override
        public long delayNanos() {
            return 0;
        }

        @Override
        public boolean isLost(long sentNanos, int bytes) {
            return true;
        }
    };

    /** {@return the time that the network adds to a request} */
    long delayNanos();

    /** {@return whether a request can no longer be in transit} Call this only for a request that is overdue. */
    boolean isLost(long sentNanos, int bytes);

    /** {@return the link to a member; {@link #UNMEASURED} if {@code leader} is 0} */
    static LeaderLink to(int leader, PeerLinks links) {
        return leader == 0
                ? UNMEASURED
                : new LeaderLink() {
                    @Override
                    public long delayNanos() {
                        // The request needs one round trip to the leader, and the leader needs one to a quorum.
                        return 2 * links.timeoutNanos(leader);
                    }

                    @Override
                    public boolean isLost(long sentNanos, int bytes) {
                        return links.isLost(leader, sentNanos, bytes);
                    }
                };
    }
}
