package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * The state machine of a witness ({@code docs/internals/membership.md} §5). Commands have no effect, and the snapshots
 * of other members are stored unchanged.
 */
public final class WitnessStateMachine implements StateMachine<Void, Void>, Stateless {

    private static final String WHY =
            "this node is a witness: it votes and keeps the log, and has no state. Ask another member";

    /** A codec that neither encodes nor decodes any content. */
    public static final Codec<Void> CODEC = new Codec<>() {
        @Override
        public Bytes encode(Void value) {
            throw new UnsupportedOperationException(WHY);
        }

        @Override
        public Bytes encodeNull() {
            return Bytes.EMPTY;
        }

        @Override
        @SuppressWarnings("NullAway") // null is the only Void
        public Void decode(Bytes bytes) {
            return null;
        }
    };

    @Override
    @SuppressWarnings("NullAway") // null is the only Void
    public Void apply(Context at, Void command) {
        return null;
    }

    @Override
    public Void query(Void query) {
        throw new UnsupportedOperationException(WHY);
    }

    @Override
    public Snapshot snapshot() {
        throw new UnsupportedOperationException(WHY);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        in.transferTo(OutputStream.nullOutputStream());
    }
}
