package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.sqlite.Cells;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Generates commands of format 1, then the upgrade to format 2, and then the batches of competing
 * leaders. Some batches are split into chunks. In format 2, equal databases may have different snapshots, so this class
 * does not compare snapshots. It compares the members' rows and rowids after every slot.
 */
final class UpgradeWorkload extends CertifiedWorkload {
    private static final int COMMANDS_BEFORE_UPGRADE = 30;

    /** The outcomes that a run should reach. */
    enum Outcome {
        FORMAT_1_COMMITTED,
        BATCH_APPLIED,
        CHUNKED_BATCH_APPLIED,
        COMPETING_BATCH_REJECTED,
        STALE_CHUNK_REJECTED,
        FORMAT_1_REJECTED
    }

    private final Set<Outcome> outcomes = EnumSet.noneOf(Outcome.class);
    private final Map<Long, Batch> appliedByBase = new HashMap<>();
    private final NavigableMap<Long, Long> lastBatchIdBySlot = new TreeMap<>();
    private final Map<Long, DatabaseContents> contentsBySlot = new HashMap<>();
    private final Map<Long, Set<Integer>> storedChunks = new HashMap<>();
    private final Set<Long> tooEarly = new HashSet<>();
    private final Deque<Request> ready = new ArrayDeque<>();
    private int commands;
    private boolean upgraded;
    private long lastId = KEYS;

    UpgradeWorkload() throws SQLException {
        super("INT"); // The key is not the rowid, so the upgrade has to make the rowids equal.
    }

    Set<Outcome> outcomes() {

        return outcomes;
    }

    @Override
    public Request command(SplittableRandom random) {
        if (++commands <= COMMANDS_BEFORE_UPGRADE) {
            return commands <= 3 ? schema() : super.command(random);
        } else if (!upgraded && random.nextInt(4) == 0) {
            return LocalMember.UPGRADE;
        } else if (random.nextInt(8) == 0) {
            return random.nextInt(4) == 0 ? LocalMember.UPGRADE : super.command(random);
        } else if (ready.isEmpty()) {
            addBatch(random);
        }
        return ready.remove();
    }

    private void addBatch(SplittableRandom random) {
        long id = ++lastId;
        // Clients have many commands in flight, so other batches may be applied before this one arrives. Guess which
        // batch will be the last applied one by then, and use it as the base.
        long base = (long) appliedByBase.size() + random.nextInt(1 + random.nextInt(8));
        ByteString effects = effects(base, id, random);
        int chunks = random.nextBoolean() ? 0 : 1 + random.nextInt(2);
        int bytes = effects.size() / (chunks + 1);
        for (int index = 0; index < chunks; index++) {
            Chunk.Builder chunk = Chunk.newBuilder().setBase(base).setId(id).setIndex(index);
            chunk.setEffects(effects.substring(index * bytes, (index + 1) * bytes));
            ready.add(Request.newBuilder().setChunk(chunk).build());
        }
        Batch batch = Batch.newBuilder()
                .setBase(base)
                .setId(id)
                .setChunks(chunks)
                .setEffects(effects.substring(chunks * bytes))
                .build();
        ready.add(Request.newBuilder().setBatch(batch).build());
    }

    /** Changes a random row, and stores the batch's id in the row with rowid 0. */
    private static ByteString effects(long base, long id, SplittableRandom random) {
        long rowid = 1L + random.nextInt(KEYS);
        Effect change = random.nextInt(3) == 0
                ? Effect.newBuilder()
                        .setDelete(Row.newBuilder().addCells(Cells.of(rowid)))
                        .build()
                : put(rowid, id, random.nextInt(VALUES));
        ByteString.Output out = ByteString.newOutput();
        try {
            // Create the table, because the upgrade may have been chosen before the migration that creates it.
            if (base == 0) {
                Effect.newBuilder()
                        .setStatement("CREATE TABLE IF NOT EXISTS t(id INT PRIMARY KEY, v, w)")
                        .build()
                        .writeDelimitedTo(out);
            }
            for (Effect effect : List.of(Effect.newBuilder().setTable("t").build(), put(0, -1, id), change)) {
                effect.writeDelimitedTo(out);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return out.toByteString();
    }

    private static Effect put(long rowid, long key, long value) {
        return Effect.newBuilder()
                .setPut(Row.newBuilder()
                        .addAllCells(List.of(Cells.of(rowid), Cells.of(key), Cells.of(value), Cells.NULL)))
                .build();
    }

    @Override
    public void applied(Request command, Reply answer) {
        if (command.hasUpgrade()) {
            upgraded = true;
        } else if (command.hasBatch()) {
            batchApplied(command.getBatch(), answer);
        } else if (command.hasChunk()) {
            chunkApplied(command.getChunk(), answer);
        } else if (command.hasCommit() && answer.hasCommitted()) {
            assertThat(lastBatchIdBySlot.lowerKey(answer.getCommitted()))
                    .as("a batch before a commit of format 1")
                    .isNull();
            outcomes.add(Outcome.FORMAT_1_COMMITTED);
        } else if (answer.getConflict().equals("the database has been upgraded")) {
            outcomes.add(Outcome.FORMAT_1_REJECTED);
        }
    }

    private void batchApplied(Batch batch, Reply answer) {
        Batch winner = appliedByBase.get(batch.getBase());
        if (answer.hasRefused()) {
            assertThat(answer.getRefused()).matches("its effects are malformed: chunk . is missing");
        } else if (answer.hasConflict() && winner != null) {
            outcomes.add(Outcome.COMPETING_BATCH_REJECTED);
        } else if (answer.hasConflict()) {
            // Check only the first report of this batch. Every member reports it, and does so again in a replay.
            if (tooEarly.add(batch.getId()) && upgraded) {
                assertThat(batch.getBase()).isGreaterThan(appliedByBase.size());
            }
        } else if (winner == null) {
            assertThat(batch.getBase()).isEqualTo(appliedByBase.size());
            assertThat(storedChunks.getOrDefault(batch.getId(), Set.of())).hasSize(batch.getChunks());
            appliedByBase.put(batch.getBase(), batch);
            lastBatchIdBySlot.put(answer.getCommitted(), batch.getId());
            outcomes.add(batch.getChunks() == 0 ? Outcome.BATCH_APPLIED : Outcome.CHUNKED_BATCH_APPLIED);
        } else {
            assertThat(batch)
                    .as("the only batch on top of batch %d", batch.getBase())
                    .isEqualTo(winner);
        }
    }

    private void chunkApplied(Chunk chunk, Reply answer) {
        if (answer.hasCommitted()) {
            storedChunks.computeIfAbsent(chunk.getId(), id -> new HashSet<>()).add(chunk.getIndex());
        } else if (appliedByBase.containsKey(chunk.getBase())) {
            outcomes.add(Outcome.STALE_CHUNK_REJECTED);
        }
    }

    @Override
    public void reached(long slot, SqlStateMachine machine) {
        if (!machine.isUpgraded()) {
            return;
        }
        DatabaseContents contents = DatabaseContents.of(machine);
        assertThat(contents)
                .as("the contents at slot %d", slot)
                .isEqualTo(contentsBySlot.computeIfAbsent(slot, first -> contents));
        Map.Entry<Long, Long> lastBatch = lastBatchIdBySlot.floorEntry(slot);
        if (lastBatch != null) {
            assertThat(contents.tables().get("t"))
                    .as("the rows at slot %d", slot)
                    .contains(put(0, -1, lastBatch.getValue()).getPut());
        }
    }

    @Override
    public boolean snapshotsAreCanonical() {
        return false;
    }
}
