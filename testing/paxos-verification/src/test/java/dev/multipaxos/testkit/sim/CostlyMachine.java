package dev.multipaxos.testkit.sim;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.Codec;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/** Counts commands, and takes its process's {@link ResourceProcess#applyMicros} for each. */
class CostlyMachine implements StateMachine<Bytes, Long> {

    private final ResourceProcess process;
    private final int group;
    private long count;

    CostlyMachine(ResourceProcess process, int group) {
        this.process = process;
        this.group = group;
    }

    /** {@return a machine that is ordered if the process's cluster asks for that} */
    static CostlyMachine of(ResourceProcess process, int group) {
        if (process.cluster.refusedEvery != 0) {
            return new Refusing(process, group);
        }
        return process.cluster.isOrdered ? new Ordered(process, group) : new CostlyMachine(process, group);
    }

    private static final class Ordered extends CostlyMachine implements OrderedStateMachine<Bytes, Long> {
        Ordered(ResourceProcess process, int group) {
            super(process, group);
        }
    }

    private static final class Refusing extends CostlyMachine
            implements OrderedStateMachine<Bytes, Long>, AdmittingStateMachine<Bytes, Long> {
        private final ResourceCluster cluster;

        Refusing(ResourceProcess process, int group) {
            super(process, group);
            this.cluster = process.cluster;
        }

        @Override
        public Bytes admit(Sender sender, Bytes command) {
            cluster.admitCalls++;
            if (cluster.admitMicros > 0) {
                SuspendableThread.spend(cluster.admitMicros);
            }
            if (command.toByteBuffer().getInt() % cluster.refusedEvery == cluster.refusedEvery - 1) {
                throw new PaxosException.NotExecuted("not valid");
            }
            return command;
        }
    }

    /** {@return a codec that pads each result to its {@link ResourceCluster#resultBytes}} */
    static Codec<Long> results(ResourceCluster cluster) {
        return Codec.of(
                count -> ByteBuffer.allocate(cluster.resultBytes.applyAsInt(count))
                        .putLong(count)
                        .array(),
                bytes -> ByteBuffer.wrap(bytes).getLong());
    }

    /** {@return a command of the given size that carries the number of its call} */
    static Bytes command(int call, int bytes) {
        return Bytes.wrap(ByteBuffer.allocate(bytes).putInt(call).array());
    }

    @Override
    public Long apply(Context at, Bytes command) {
        process.spendApplyTime(process.cluster.costFactor.applyAsInt(command.length()));
        count++;
        process.cluster.onApplied(ByteBuffer.wrap(command.array()).getInt(command.offset()), count);
        process.cluster.onProgress(process.id(), group, count);
        return count;
    }

    @Override
    public Long query(Bytes query) {
        return count;
    }

    @Override
    public Snapshot snapshot() {
        if (process.captureMicros > 0) {
            SuspendableThread.spend(process.captureMicros);
        }
        long captured = count;
        return out -> {
            new DataOutputStream(out).writeLong(captured);
            out.write(new byte[process.cluster.snapshotBytes]);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        count = new DataInputStream(in).readLong();
        in.skipNBytes(process.cluster.snapshotBytes);
        process.cluster.onProgress(process.id(), group, count);
    }
}
