package dev.multipaxos.sql;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.sql.certified.MigrateCommands;
import dev.multipaxos.sql.machine.SqlCodec;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Workload;
import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates commands of format 1, which list the changed rows with digests of their previous
 * content. Some commands match the current rows, and others cause conflicts.
 */
class CertifiedWorkload implements Workload<Request, Reply>, SteppedMachine.Observer {
    static final int KEYS = 4;
    static final int VALUES = 3;

    private final Request schema;

    /** Creates a workload for one table, whose primary key has the given type. */
    CertifiedWorkload(String keyType) throws SQLException {
        String table = "CREATE TABLE t(id " + keyType + " PRIMARY KEY, v INTEGER NOT NULL, w INTEGER UNIQUE)";
        schema = Request.newBuilder()
                .setMigrate(MigrateCommands.after(List.of(), "1", table))
                .build();
    }

    Request schema() {
        return schema;
    }

    @Override
    public StateMachine<Request, Reply> stateMachine(Place place) {
        return new SteppedMachine(place.directory(), this);
    }

    @Override
    public StateMachine<Request, Reply> stateMachine() {
        throw new UnsupportedOperationException("the state machine needs a Place for its files");
    }

    @Override
    public Codec<Request> commands() {
        return SqlCodec.REQUESTS;
    }

    @Override
    public Codec<Reply> answers() {
        return SqlCodec.RESULTS;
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
        return Request.newBuilder()
                .setRehearse(Rehearse.newBuilder().setKnowsFormat2(true))
                .build();
    }

    @Override
    public boolean snapshotsAreCanonical() {
        return true;
    }
}
