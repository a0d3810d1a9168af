package dev.multipaxos.testkit.guide;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The example state machine of {@code docs/guide/differing-copies.md}. It keeps account balances in partitions, and its
 * digest covers one partition at a time.
 */
final class Accounts implements StateMachine<Accounts.Deposit, Long> {

    record Deposit(int account, long amount) {}

    static final int PARTS = 16;

    private final List<SortedMap<Integer, Long>> parts = new ArrayList<>();

    Accounts() {
        for (int part = 0; part < PARTS; part++) {
            parts.add(new TreeMap<>());
        }
    }

    SortedMap<Integer, Long> part(int account) {
        return parts.get(Math.floorMod(account, PARTS));
    }

    /** Returns the new balance. */
    @Override
    public Long apply(Context at, Deposit deposit) {
        return part(deposit.account()).merge(deposit.account(), deposit.amount(), Long::sum);
    }

    /** Hashes a different partition every ten seconds. */
    @Override
    public OptionalLong digest(Context at) {
        long turn = at.logTime().getEpochSecond() / 10;
        return OptionalLong.of(parts.get((int) (turn % PARTS)).hashCode());
    }

    @Override
    public Snapshot snapshot() {
        Map<Integer, Long> captured = new TreeMap<>();
        parts.forEach(captured::putAll);
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(captured.size());
            for (Map.Entry<Integer, Long> account : captured.entrySet()) {
                data.writeInt(account.getKey());
                data.writeLong(account.getValue());
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        parts.forEach(Map::clear);
        for (int left = data.readInt(); left > 0; left--) {
            int account = data.readInt();
            part(account).put(account, data.readLong());
        }
    }
}
