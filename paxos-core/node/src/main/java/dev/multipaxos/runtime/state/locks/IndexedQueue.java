package dev.multipaxos.runtime.state.locks;

import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A long queue that stays in memory between requests, so that their cost does not depend on its length. */
final class IndexedQueue extends LockQueue {
    private final Map<UUID, Claim> claims = new LinkedHashMap<>();
    private int bytes = HEADER_BYTES;

    IndexedQueue(LockQueue queue) {
        super(queue.name);
        index = queue.index;
        token = queue.token;
        ByteBuffer in = ByteBuffer.wrap(queue.encode()).position(HEADER_BYTES);
        while (in.hasRemaining()) {
            put(Claim.read(in));
        }
    }

    @Override
    @Nullable
    Claim first() {
        return claims.isEmpty() ? null : claims.values().iterator().next();
    }

    @Override
    @Nullable
    Claim find(UUID id) {
        return claims.get(id);
    }

    @Override
    int size() {
        return claims.size();
    }

    @Override
    void put(Claim claim) {
        Claim old = claims.put(claim.id(), claim);
        bytes += claim.bytes() - (old == null ? 0 : old.bytes());
    }

    @Override
    void remove(Claim claim) {
        claims.remove(claim.id());
        bytes -= claim.bytes();
    }

    /** {@return the size of the stored form} */
    int bytes() {
        return bytes;
    }

    @Override
    byte[] encode() {
        byte[] stored = new byte[bytes];
        ByteBuffer out = writeHeader(stored);
        claims.values().forEach(claim -> claim.write(out));
        return stored;
    }
}
