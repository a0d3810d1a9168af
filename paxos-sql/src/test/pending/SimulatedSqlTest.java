package dev.multipaxos.sql;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Workload;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates clusters whose members are killed, lose power or lose their databases. All members must reach the same rows
 * and results.
 */
class SimulatedSqlTest {
    private static final int KEYS = 4;
    private static final int VALUES = 3;
    private static final int CHECKPOINT_SLOTS = 7;

    private static Request schema = Request.getDefaultInstance();

    /**
     * Creates the migration command in the same way as production code does: by trying the migration out on a member.
     */
    @BeforeAll
    static void rehearse(@TempDir Path directory) throws IOException {
        try (LocalMember member = new LocalMember(directory, new ArrayList<>())) {
            schema = Request.newBuilder()
                    .setMigrate(
                            member.machine()
                                    .rehearse(
                                            "1",
                                            List.of(
                                                    "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER NOT NULL, w INTEGER UNIQUE)")))
                    .build();
        }
    }

    /**
     * Wraps the state machine and triggers its checkpoints at fixed slots instead of on a timer, so that a seed always
     * produces the same run.
     */
    private static final class Stepped implements DurableStateMachine<Request, Answer>, AutoCloseable {
        private final SqlStateMachine machine;

        Stepped(Path directory) {
            machine = new SqlStateMachine(directory, Long.MAX_VALUE, CrashPoints.NONE);
        }

        @Override
        public long open(Consumer<Entry> entries) throws IOException {
            return machine.open(entries);
        }

        @Override
        public Answer apply(Context at, Request command) {
            return machine.apply(at, command);
        }

        @Override
        public Answer query(Context at, Request query) {
            return machine.query(at, query);
        }

        @Override
        public void executed(long slot, List<Entry> changed) {
            machine.executed(slot, changed);
            if (slot % CHECKPOINT_SLOTS == 0) {
                machine.checkpoint();
            }
        }

        @Override
        public long durableSlot() {
            return machine.durableSlot();
        }

        @Override
        public Snapshot snapshot() {
            return machine.snapshot();
        }

        @Override
        public void install(long slot, List<Entry> entries, InputStream in) throws IOException {
            machine.install(slot, entries, in);
        }

        @Override
        public void close() {
            machine.close();
        }
    }

    /**
     * Generates write sets that resemble the write sets of real transactions. Some of them match the current rows, and
     * others cause conflicts.
     */
    private static final class Rows implements Workload<Request, Answer> {

        @Override
        public StateMachine<Request, Answer> stateMachine(Place place) {
            return new Stepped(place.directory());
        }

        @Override
        public StateMachine<Request, Answer> stateMachine() {
            throw new UnsupportedOperationException("the state machine needs a Place for its files");
        }

        @Override
        public Codec<Request> commands() {
            return SqlCodec.REQUESTS;
        }

        @Override
        public Codec<Answer> answers() {
            return SqlCodec.ANSWERS;
        }

        @Override
        public Request command(SplittableRandom random) {
            if (random.nextInt(8) == 0) {
                return schema;
            }
            Commit.Builder commit = Commit.newBuilder().setSchema(1).setBaseSlot(random.nextInt(50));
            for (int steps = 1 + random.nextInt(3); steps > 0; steps--) {
                commit.addSteps(step(random));
            }
            if (random.nextInt(4) == 0) {
                commit.addReliedOn(0);
            }
            return Request.newBuilder().setCommit(commit).build();
        }

        private static Step step(SplittableRandom random) {
            long key = random.nextInt(KEYS);
            long value = random.nextInt(VALUES);
            if (random.nextInt(3) == 0) {
                return Step.newBuilder()
                        .addValues(Cells.of(key))
                        .addValues(Cells.of(value))
                        .addValues(Cells.NULL)
                        .build();
            }
            ByteString before = Cells.digest(List.of(Cells.of(key), Cells.of(value), Cells.NULL));
            Step.Builder step = Step.newBuilder().setKey(Row.newBuilder().addCells(Cells.of(key)));
            if (random.nextBoolean()) {
                step.setBefore(before);
            }
            return random.nextInt(4) == 0
                    ? step.setDeleted(true).build()
                    : step.addColumns(1 + random.nextInt(2))
                            .addValues(Cells.of(random.nextInt(VALUES)))
                            .build();
        }

        @Override
        public Request query(SplittableRandom random) {
            Rehearse batch = new SqlBatch()
                    .query("SELECT name FROM sqlite_schema WHERE name = 't'")
                    .encoded(true);
            return Request.newBuilder().setRehearse(batch).build();
        }

        @Override
        public boolean snapshotsAreCanonical() {
            return true;
        }
    }

    @ClusterTest(seeds = 2, events = 2_000)
    void members_agree_under_random_faults(ClusterSimulation cluster) {
        cluster.run(new Rows());
    }

    @ClusterTest(seeds = 2, events = 2_000)
    void members_agree_despite_power_loss_and_wiped_disks(ClusterSimulation cluster) {
        cluster.faults(
                Fault.KILL, Fault.POWER_LOSS, Fault.POWER_LOSS_OF_ALL, Fault.POWER_LOSS_AT_START, Fault.WIPED_DISK);
        cluster.run(new Rows());
    }
}
