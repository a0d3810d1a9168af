package dev.multipaxos.operator.restore;

import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.SurvivingStores;
import dev.multipaxos.runtime.state.execution.CapturedState;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.store.Resources;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.stored.StoreBinding;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Presents the store of a surviving replica as a snapshot (decision 84). The store is open only during a call, so a
 * host's groups are read one at a time.
 *
 * @param candidate the store's index in the result of {@link SurvivingStores#find}
 * @param slot the last slot that the store has applied
 * @param timeMillis the log time after that slot
 * @param isBound whether the store records that it belongs to the survivor's data directory
 */
record SurvivorStore(
        SurvivingStores stores,
        SurvivingStores.Replica replica,
        BootstrapConfig bootstrapConfig,
        int candidate,
        long slot,
        long timeMillis,
        boolean isBound) {
    private static final int BUFFER_BYTES = 64 << 10;

    /** Reads a state machine whose store is open at the given slot. */
    private interface Reader<T> {
        T read(Execution<?, ?> execution, long slot) throws IOException;
    }

    private interface StateWriter {
        void write(CapturedState state) throws IOException;
    }

    /**
     * Finds the store of a replica.
     *
     * @param trimmedUpTo the last slot that the replica's log lacks, which the store must therefore have applied
     * @return the store; null if there is none, or if it is empty
     * @throws IOException if there are stores, but none is usable
     */
    static @Nullable SurvivorStore find(
            SurvivingStores stores, SurvivingStores.Replica replica, BootstrapConfig bootstrapConfig, long trimmedUpTo)
            throws IOException {
        List<? extends DurableStateMachine<?, ?>> machines = stores.find(replica);
        List<String> problems = new ArrayList<>();
        boolean isEmpty = false;
        for (int i = 0; i < machines.size(); i++) {
            int candidate = i;
            try {
                SurvivorStore found = read(machines.get(i), bootstrapConfig, (execution, slot) -> {
                    StoreBinding binding = execution.identity().stored();
                    if (binding != null && binding.storageId() != replica.storageId()) {
                        throw new IOException("it belongs to another data directory");
                    } else if (Math.max(0, slot) < trimmedUpTo) {
                        throw new IOException(
                                slot > 0 ? "it is an old copy, which ends at slot " + slot : "it is empty");
                    }
                    return new SurvivorStore(
                            stores,
                            replica,
                            bootstrapConfig,
                            candidate,
                            slot,
                            execution.logTimeMillis(),
                            binding != null);
                });
                stores.checked(replica, candidate, found.slot() > 0 ? "" : "it is empty");
                if (found.slot() > 0) {
                    return found;
                }
                isEmpty = true; // An empty store names no owner, so a later candidate may be the right one.
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
                stores.checked(replica, candidate, String.valueOf(e.getMessage()));
            }
        }
        if (!isEmpty && !problems.isEmpty()) {
            throw new IOException(String.join("; ", problems));
        }
        return null;
    }

    /** {@return the part of the snapshot that precedes the state machine's data} */
    InputStream head() throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        capture(state -> state.writeLibraryState(head, bootstrapConfig, timeMillis));
        return new ByteArrayInputStream(head.toByteArray());
    }

    /** Streams the state machine's data. */
    void copyDataTo(RestoreSource.SnapshotSink sink) throws IOException {
        OutputStream out = new BufferedOutputStream(
                new OutputStream() {
                    @Override
                    public void write(int next) throws IOException {
                        write(new byte[] {(byte) next}, 0, 1);
                    }

                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        sink.accept(Bytes.wrap(Arrays.copyOfRange(bytes, offset, offset + length)));
                    }
                },
                BUFFER_BYTES);
        capture(state -> state.application().writeTo(out));
        out.flush();
    }

    private void capture(StateWriter writer) throws IOException {
        List<? extends DurableStateMachine<?, ?>> machines = stores.find(replica);
        if (candidate >= machines.size()) {
            throw new IOException("a store of node " + replica.node() + " has disappeared during the recovery");
        }
        read(machines.get(candidate), bootstrapConfig, (execution, now) -> {
            if (now != slot) {
                throw new IOException("it has changed during the recovery. Stop the member that uses it");
            }
            CapturedState state = execution.capture(slot);
            try {
                writer.write(state);
                return true;
            } finally {
                state.release();
            }
        });
    }

    @SuppressWarnings("unchecked") // No command is decoded, so the types do not matter.
    private static <T> T read(DurableStateMachine<?, ?> machine, BootstrapConfig bootstrapConfig, Reader<T> reader)
            throws IOException {
        try {
            Execution<?, ?> execution = CatalogReplica.offline(
                    (StateMachine<Bytes, Bytes>) machine, Codec.bytes(), Codec.bytes(), bootstrapConfig);
            return reader.read(execution, execution.open());
        } catch (IOException | RuntimeException e) {
            String place = machine.storeDirectory() == null ? "" : " in " + machine.storeDirectory();
            throw new IOException("the store" + place + " cannot be recovered: " + reason(e), e);
        } finally {
            if (machine instanceof AutoCloseable resource) {
                Resources.close(resource, "a surviving store");
            }
        }
    }

    /**
     * Prefers the storage engine's own words. A {@link StoreFailedException} may advise deleting the store and fetching
     * it from other members, which would destroy the last copy.
     */
    private static String reason(Exception failure) {
        Throwable cause = StoreFailedException.unwrap(failure) instanceof StoreFailedException store
                ? Objects.requireNonNullElse(store.getCause(), store)
                : failure;
        return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
}
