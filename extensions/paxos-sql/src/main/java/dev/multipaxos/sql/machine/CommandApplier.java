package dev.multipaxos.sql.machine;

import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.sql.certified.CertifiedDatabase;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.store.CrashPoints;
import java.sql.SQLException;

/**
 * Applies commands inside the SQLite transaction of their slot. It handles both command format 1 and format 2. Owned by
 * the apply thread.
 */
record CommandApplier(SlotStore store, CrashPoints crashPoints) {

    /**
     * Applies a command, and returns the result that every member gets.
     *
     * @throws SQLException if this member's database fails; the node must stop
     */
    Reply apply(Context at, Request command) throws SQLException {
        return switch (command.getKindCase()) {
            case BATCH -> applyBatch(at, command.getBatch());
            case CHUNK -> storeChunk(at, command.getChunk());
            case UPGRADE -> upgrade(at);
            case COMMIT, MIGRATE ->
                command.getCommit().hasBatch()
                        ? applyBatch(at, command.getCommit().getBatch())
                        : certify(at, command);
            case REHEARSE, CALL, KIND_NOT_SET ->
                Reply.newBuilder()
                        .setRefused("this is a question, and no command")
                        .build();
        };
    }

    private Reply applyBatch(Context at, Batch batch) throws SQLException {
        EffectApplier applier = store.database().applier();
        if (applier == null || applier.batch() != batch.getBase()) {
            return conflict("another batch was applied first");
        }
        String problem = store.apply(batch, at.logTime().toEpochMilli());
        crashPoints.reached("a batch is applied");
        return problem == null
                ? committed(at)
                : Reply.newBuilder().setRefused(problem).build();
    }

    private Reply storeChunk(Context at, Chunk chunk) throws SQLException {
        EffectApplier applier = store.database().applier();
        if (applier == null || applier.batch() != chunk.getBase()) {
            return conflict("another batch was applied first");
        }
        store.stage(chunk);
        crashPoints.reached("a chunk is stored");
        return committed(at);
    }

    private Reply certify(Context at, Request command) throws SQLException {
        CertifiedDatabase certified = store.database().certified();
        if (certified == null || store.isUpgrading()) {
            return conflict("the database has been upgraded");
        }
        store.write();
        return certified.apply(at, command);
    }

    private Reply upgrade(Context at) throws SQLException {
        if (store.database().certified() != null && !store.isUpgrading()) {
            store.upgrade();
        }
        return committed(at);
    }

    private static Reply committed(Context at) {
        return Reply.newBuilder().setCommitted(at.slot()).build();
    }

    private static Reply conflict(String what) {
        return Reply.newBuilder().setConflict(what).build();
    }
}
