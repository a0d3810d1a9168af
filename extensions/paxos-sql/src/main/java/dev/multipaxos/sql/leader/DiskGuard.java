package dev.multipaxos.sql.leader;

import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.sql.effects.DatabaseSize;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import java.io.File;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the members have disk space for one transaction, because a member stops if it cannot apply a batch.
 * While the disks are full, the members' reserves are kept for transactions that only delete ({@code
 * docs/decisions/0097}). Guarded by the mutex of the {@link Sequencer}.
 */
final class DiskGuard {
    /**
     * The space that the leader keeps free for deletions, unless that is more than a tenth of its volume. This covers a
     * database that is not on the journal's volume, and a disk that fills faster than the node measures it.
     */
    private static final long RESERVE_BYTES = 64 << 20;

    /** With this much free space, a small transaction needs no closer look. */
    private static final long PLENTY_BYTES = 1 << 30;

    private static final long SMALL_BYTES = 1 << 20;

    /** A deletion may take a few new pages, because SQLite rebalances its indexes. */
    private static final long SLACK_BYTES = 64 << 10;

    /** A deleted row has about 8 bytes of effects, and changes about two pages of 4 KiB. */
    private static final int PAGE_BYTES_PER_EFFECT_BYTE = 1 << 10;

    /** The size of SQLite's cache. Changed pages beyond it show in the size of the write-ahead log. */
    private static final long CACHE_BYTES = 32 << 20;

    private final Supplier<ClusterDisks> disks;
    private final DatabaseSize size;
    private final File directory;

    private boolean writes;
    private boolean grows; // whether the transaction has a write other than a deletion

    // These are measured before the first write.
    private long freeBytes;
    private long walBytes;
    private long usedBytes = -1; // only if space is limited

    DiskGuard(Supplier<ClusterDisks> disks, DatabaseSize size) {
        this.disks = disks;
        this.size = size;
        this.directory = size.file().resolveSibling("").toFile();
    }

    /** {@return why the transaction must end instead of running these statements; null if it may run them} */
    @Nullable
    SqlFailure checkStatements(List<Statement> statements) throws SQLException {
        boolean wrote = writes;
        for (int i = 0; i < statements.size() && !grows; i++) {
            note(statements.get(i));
        }
        if (writes && !wrote) {
            freeBytes = directory.getUsableSpace();
            walBytes = size.walBytes();
            boolean isLimited = Math.min(freeBytes, disks.get().usableBytes()) < PLENTY_BYTES;
            usedBytes = isLimited || !problem().isEmpty() ? size.usedBytes() : -1;
        }
        return writes ? checkKind() : null;
    }

    private void note(Statement statement) {
        try {
            ParsedStatement parsed = ParsedStatement.of(statement.getSql());
            if (parsed.kind().writes() && !statement.getDescribeOnly()) {
                writes = true;
                grows = !parsed.onlyDeletes();
            }
        } catch (SqlFailure e) {
            // The failure is reported when the statement runs.
        }
    }

    /** {@return whether the members cannot store anything, not even the outcome of a transaction} */
    boolean isExhausted() {
        return disks.get().usableBytes() == 0;
    }

    private @Nullable SqlFailure checkKind() {
        String problem = problem();
        if (isExhausted()) {
            return refusal(problem, "There is no space even for a deletion: enlarge the volume, or remove other files");
        } else if (grows && !problem.isEmpty()) {
            return refusal(
                    problem,
                    "Only DELETE and DROP statements are accepted until space is free: delete data, enlarge the"
                            + " volume, or remove other files");
        }
        return null;
    }

    /** {@return which disks are full; empty if the database may grow} */
    private String problem() {
        String problem = disks.get().problem();
        return problem.isEmpty() && freeBytes < RESERVE_BYTES && freeBytes < reserveBytes()
                ? ownDisk() + " is nearly full, " + freeBytes + " bytes are left"
                : problem;
    }

    private long reserveBytes() {
        return Math.min(RESERVE_BYTES, directory.getTotalSpace() / 10);
    }

    private String ownDisk() {
        return "the leader's disk with " + directory;
    }

    /** {@return why a transaction that has written must not commit; null if it may} */
    @Nullable
    SqlFailure checkCommit(long effectBytes) throws SQLException {
        SqlFailure refusal = checkKind();
        long grownBytes = usedBytes < 0 ? 0 : size.usedBytes() - usedBytes;
        if (refusal != null) {
            return refusal;
        } else if (grownBytes > SLACK_BYTES && !problem().isEmpty()) {
            return refusal(
                    problem(),
                    "The deletion would enlarge the database, through triggers or foreign key actions: drop those"
                            + " triggers first, or delete other data");
        }
        long spilledBytes = Math.max(0, size.walBytes() - walBytes);
        long addedBytes = Math.max(effectBytes, grownBytes); // A few bytes of effects can create a large index.
        long cachedBytes = Math.min(CACHE_BYTES, grows ? addedBytes : PAGE_BYTES_PER_EFFECT_BYTE * effectBytes);
        // A member stores the effects in its journal, and stages a large batch in a file. It writes the changed pages
        // to the write-ahead log. New pages then go into the database file too, by which time the staged file is gone.
        long othersNeed = grows
                ? effectBytes + 2 * Math.max(addedBytes, spilledBytes)
                : 2 * effectBytes + spilledBytes + cachedBytes;
        ClusterDisks others = disks.get();
        if (othersNeed > others.usableBytes()) {
            return tooLarge(othersNeed, "the disk of node " + others.member(), others.usableBytes());
        } else if ((freeBytes > PLENTY_BYTES && othersNeed < SMALL_BYTES) || directory.getTotalSpace() == 0) {
            return null; // A total of zero means that the file system does not report its space.
        }
        // The leader's write-ahead log already has room for the spilled pages.
        long need = effectBytes + cachedBytes + Math.max(effectBytes, grows ? size.unwrittenBytes() : 0);
        long usable = Math.max(0, directory.getUsableSpace() - (grows ? reserveBytes() : 0));
        return need > usable ? tooLarge(need, ownDisk(), usable) : null;
    }

    private SqlFailure tooLarge(long neededBytes, String disk, long usableBytes) {
        return refusal(
                disk + " has room for " + usableBytes + " bytes, but needs about " + neededBytes
                        + " for the transaction",
                grows
                        ? "Write less in one transaction, delete data, or enlarge the volume"
                        : "Delete fewer rows in one transaction, for example with LIMIT");
    }

    private static SqlFailure refusal(String problem, String advice) {
        return new SqlFailure(
                        Failure.Kind.DISK_FULL,
                        problem + ". The transaction was rolled back. " + advice
                                + ". Never delete files from a member's directory")
                .rolledBack();
    }
}
