package dev.multipaxos.runtime.state.locks;

import dev.multipaxos.wire.locks.Encoding;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.wire.locks.LockUpdate;
import java.util.Arrays;
import java.util.UUID;

/**
 * Applies a command to a group's own lock table. This adds three rules to {@link LockRules}, which cannot change
 * because state machines of earlier versions execute them.
 *
 * <ul>
 * <li>The commands have no session, so a copy of a JOIN can arrive after the RELEASE of its claim. It is ignored.
 * <li>The table has a maximum size.
 * <li>Tokens that were ahead of the wall clock stay as far ahead after a restore.
 * </ul>
 */
final class GroupLockRules {
    /** The number of released claims that are remembered. A claim that is forgotten too early only times out. */
    private static final int RELEASED_MAX = 256;

    /** Tokens that are ahead of the wall clock by at most this much are explained by ordinary clock skew. */
    private static final long SKEW_MILLIS = 5_000;

    /** The cluster and the wall clock of the last command. */
    private record Clock(long cluster, long wallMillis) {}

    private GroupLockRules() {}

    static LockReply apply(LockRules rules, MemoryRecords store, long logTimeMillis, LockUpdate update) {
        LockRequest request = update.request();
        LockRecords records = new LockRecords(store);
        if (request.kind() == Kind.RELEASE) {
            store.put(releasedKey(request.claim()), encode(request.claim()));
        } else if (request.kind() == Kind.JOIN) {
            if (Arrays.equals(store.get(releasedKey(request.claim())), encode(request.claim()))) {
                return records.queue(request.name()).reply(0);
            } else if (store.bytes() >= LockRules.TABLE_BYTES_MAX
                    && records.queue(request.name()).find(request.claim()) == null) {
                return LockReply.of(LockReply.TABLE_FULL);
            }
        }
        keepLead(store, records, update);
        return rules.apply(logTimeMillis, request, records);
    }

    /**
     * Raises the tokens at the first command after a restore, if they were ahead of the wall clock. That happens when a
     * wrong clock has once moved log time forward. The restored log time then continues from its value in the backup,
     * and would repeat the tokens that the old cluster assigned after the backup.
     */
    private static void keepLead(MemoryRecords store, LockRecords records, LockUpdate update) {
        byte[] key = LockRecords.key("clock");
        byte[] stored = store.get(key);
        Clock last = stored == null ? null : Encoding.decode(stored, in -> new Clock(in.getLong(), in.getLong()));
        if (last != null && last.cluster() != update.cluster()) {
            long leadMillis = records.version() / LockRules.VERSIONS_PER_MILLI - last.wallMillis();
            if (leadMillis > SKEW_MILLIS) {
                long floor = Math.min(
                        LockRules.FLOOR_MAX, (update.wallMillis() + leadMillis) * LockRules.VERSIONS_PER_MILLI);
                records.saveVersion(Math.max(records.version(), floor));
            }
        }
        store.put(
                key,
                new Encoding()
                        .putLong(update.cluster())
                        .putLong(update.wallMillis())
                        .toArray());
    }

    private static byte[] releasedKey(UUID claim) {
        return LockRecords.key("released/" + Math.floorMod(claim.getLeastSignificantBits(), RELEASED_MAX));
    }

    private static byte[] encode(UUID claim) {
        return new Encoding().putId(claim).toArray();
    }
}
