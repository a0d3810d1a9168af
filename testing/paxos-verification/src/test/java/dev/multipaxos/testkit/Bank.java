package dev.multipaxos.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Codec;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/** Adds up deposits, and responds with the balance. Each trait is a change or a mistake that a release may have. */
final class Bank implements StateMachine<Long, String> {
    /** The deposit that some releases cannot handle. */
    static final long ODD = 13;

    private static final AtomicLong CLOCK = new AtomicLong();

    enum Trait {
        BONUS,
        BONUS_FROM_VERSION_2,
        OTHER_WORDING,
        REVERSED_BYTES,
        OTHER_DIGEST,
        RESTORE_FORGETS,
        /** The snapshot is written only after the next deposit, and then reads the live balance. */
        SNAPSHOT_SHARES,
        THROWS_AT_ODD,
        NULL_AT_ODD,
        /** A deposit ends only when {@link #closing} is completed. */
        WAITS_FOR_CLOSE,
        SHOWS_CLOCK,
        COMPARES_WITHOUT_CLOCK,
        COMPARABLE_THROWS
    }

    /** Throws for null. */
    static final Codec<String> RESPONSES = Codec.of(text -> text.getBytes(UTF_8), bytes -> new String(bytes, UTF_8));

    final AtomicLong applied = new AtomicLong();
    final CountDownLatch captured = new CountDownLatch(1);
    final CompletableFuture<Boolean> closing = new CompletableFuture<>();
    private final Set<Trait> traits;
    private volatile long balance;
    private volatile CountDownLatch nextDeposit = new CountDownLatch(0);

    Bank(Set<Trait> traits) {
        this.traits = traits;
    }

    @Override
    @SuppressWarnings({"NonAtomicVolatileUpdate", "NullAway"}) // Only the apply thread writes, and null is a trait.
    public String apply(Context at, Long amount) {
        if (amount == ODD && traits.contains(Trait.THROWS_AT_ODD)) {
            throw new IllegalStateException("unlucky");
        }
        boolean hasBonus =
                traits.contains(Trait.BONUS) || (traits.contains(Trait.BONUS_FROM_VERSION_2) && at.version() >= 2);
        balance += amount + (hasBonus ? 50 : 0);
        applied.incrementAndGet();
        nextDeposit.countDown();
        if (traits.contains(Trait.WAITS_FOR_CLOSE)) {
            closing.join();
        }
        String response = (traits.contains(Trait.OTHER_WORDING) ? "you have " : "balance ")
                + balance
                + (traits.contains(Trait.SHOWS_CLOCK) ? " at " + "!".repeat((int) CLOCK.incrementAndGet()) : "");
        if (amount == ODD && traits.contains(Trait.NULL_AT_ODD)) {
            return null;
        }
        return traits.contains(Trait.REVERSED_BYTES)
                ? new StringBuilder(response).reverse().toString()
                : response;
    }

    @Override
    public String comparable(String response) {
        if (traits.contains(Trait.COMPARABLE_THROWS)) {
            throw new IllegalStateException("not comparable");
        }
        return traits.contains(Trait.COMPARES_WITHOUT_CLOCK) ? response.replaceAll(" at .*", "") : response;
    }

    @Override
    public OptionalLong digest(Context at) {
        return OptionalLong.of(traits.contains(Trait.OTHER_DIGEST) ? -balance : balance);
    }

    @Override
    public Snapshot snapshot() {
        long copy = balance;
        if (!traits.contains(Trait.SNAPSHOT_SHARES)) {
            return out -> new DataOutputStream(out).writeLong(copy);
        }
        CountDownLatch deposit = new CountDownLatch(1);
        nextDeposit = deposit;
        captured.countDown();
        return out -> {
            try {
                deposit.await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            new DataOutputStream(out).writeLong(balance);
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        long stored = new DataInputStream(in).readLong();
        balance = traits.contains(Trait.RESTORE_FORGETS) ? 0 : stored;
    }
}
