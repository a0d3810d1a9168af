package dev.multipaxos.sql.session;

import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import java.time.Duration;

/** Executes requests for sessions: in this process if it is a member, and otherwise over the network. */
public interface Endpoint {

    /** The requests of one caller. One thread at a time uses a channel, except for {@link #cancel}. */
    interface Channel {
        /**
         * Sends a step of a transaction to the leader, and waits for the response.
         *
         * @throws PaxosException if no response arrives. The exception reports whether the step may have reached the
         *     leader
         */
        Response write(Write write);

        /**
         * Executes a read, and waits for the response.
         *
         * @throws PaxosException if no response arrives
         */
        Response read(Read read);

        /** Cancels the request that is in progress, if any. Any thread may call this. */
        void cancel();
    }

    /** Opens a channel. It holds no resources while the caller has no transaction, snapshot or cursor. */
    Channel open(long caller);

    /** {@return how long a request may make no progress; see {@link RetryTimer}} */
    Duration retryTimeout();
}
