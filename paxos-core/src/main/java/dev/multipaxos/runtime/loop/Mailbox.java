package dev.multipaxos.runtime.loop;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What waits for the event loop: many threads add, the loop takes everything at once. Two lists change places, so that a turn
 * takes the lock once whatever the number of letters.
 *
 * <p>Frames are bounded in bytes, and dropped beyond: a lost frame costs only time. What a turn has taken counts until
 * the next one begins. Each {@link Part} has a bound of its own, so that none crowds out what members say to each
 * other; and long frames leave an eighth of it to short ones, so that a heartbeat is not dropped because values are
 * many. Calls are bounded by their {@link Room} before they come here, everything else by what the loop itself has
 * asked for; neither is ever lost.
 *
 * @param <L> who takes the letters
 */
public final class Mailbox<L> {

    /** Who fills it with what has a size, and how many sixteenths of the bytes may be theirs. */
    public enum Part {
        /** What members say. */
        MEMBERS(6),
        /** What clients send. */
        CLIENTS(4),
        /** What members send as bulk. */
        BULK(2),
        /** What this node has for clients: half of it waits, the other half is what a turn has taken. */
        ANSWERS(3),
        /** What this node has read for members that lag. */
        LOG(1);

        private final int sixteenths;

        Part(int sixteenths) {
            this.sixteenths = sixteenths;
        }
    }

    /** What one part has of it. */
    private static final class Share {
        private final long max;
        private long filling;
        private long draining;

        Share(long max) {
            this.max = max;
        }

        boolean isRoom(int bytes) {
            long most = bytes > SHORT_BYTES_MAX ? max - max / 8 : max;
            return filling + draining == 0 || filling + draining + bytes <= most;
        }

        void turn() {
            draining = filling;
            filling = 0;
        }
    }

    private static final Part[] PARTS = Part.values();

    private static final int SHORT_BYTES_MAX = 16 << 10;

    private final Object lock = new Object();
    private final long bytesMax;
    private final @Nullable Share[] shares = new Share[PARTS.length]; // each is made when it is first needed
    private List<Mail<? super L>> filling = new ArrayList<>();
    private List<Mail<? super L>> draining = new ArrayList<>();
    private boolean closed;
    private long dropped;
    private volatile boolean asleep;
    private volatile boolean poked;
    private volatile @Nullable Thread owner;
    private volatile Runnable alarm = this::unpark;

    /**
     * Makes an empty mailbox.
     *
     * @param bytesMax how many bytes all parts together may have, besides at least one frame each
     */
    public Mailbox(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    @SuppressWarnings("EnumOrdinal") // an EnumMap would be two more objects to look at in each turn
    private Share share(Part part) {
        Share share = shares[part.ordinal()];
        if (share == null) {
            share = new Share(bytesMax / 16 * part.sixteenths);
            shares[part.ordinal()] = share;
        }
        return share;
    }

    /** Adds a letter and wakes the loop; false if the mailbox is closed. */
    public boolean add(Mail<? super L> mail) {
        synchronized (lock) {
            if (closed) {
                return false;
            }
            filling.add(mail);
        }
        wake();
        return true;
    }

    /** Adds what has a size, without waking the loop: {@link #wake} follows at the end of the burst. False if it was dropped. */
    public boolean add(Part part, Mail<? super L> mail, int bytes) {
        synchronized (lock) {
            Share share = share(part);
            if (closed) {
                return false;
            }
            if (!share.isRoom(bytes)) {
                dropped++;
                return false;
            }
            share.filling += bytes;
            filling.add(mail);
            return true;
        }
    }

    /**
     * Adds an answer, without waking the loop. Where there is no room for it, whoever of the clients has most waiting loses its
     * connection and what waits for it: none pays for what another one asks.
     *
     * @param reply the answer
     * @param lost makes the letter that says which connection is to be closed
     */
    public void answer(Answer<? super L> reply, LongFunction<Mail<? super L>> lost) {
        synchronized (lock) {
            if (closed) {
                return;
            }
            Share share = share(Part.ANSWERS);
            if (share.filling > 0 && share.filling + reply.bytes() > share.max / 2) {
                dropped++;
                long most = mostAnswered(reply);
                if (most != reply.connection()) {
                    share.filling -= withdraw(most);
                }
                filling.add(lost.apply(most));
                if (most == reply.connection()) {
                    return;
                }
            }
            share.filling += reply.bytes(); // no more than the other one's were
            filling.add(reply);
        }
    }

    /** {@return the connection with the most bytes that wait, one more answer included} */
    private long mostAnswered(Answer<?> more) {
        Map<Long, Long> bytes = new LinkedHashMap<>();
        bytes.put(more.connection(), (long) more.bytes());
        for (Mail<? super L> mail : filling) {
            if (mail instanceof Answer<?> reply) {
                bytes.merge(reply.connection(), (long) reply.bytes(), Long::sum);
            }
        }
        return Collections.max(bytes.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    /** {@return how many bytes of answers were thrown away} */
    private long withdraw(long connection) {
        long[] bytes = new long[1];
        filling.removeIf(mail -> {
            if (mail instanceof Answer<?> reply && reply.connection() == connection) {
                bytes[0] += reply.bytes();
                return true;
            }
            return false;
        });
        return bytes[0];
    }

    /** Tells the loop to look at what other threads have published, without a letter. */
    public void poke() {
        poked = true;
        wake();
    }

    /** Wakes the loop if it sleeps; costs little if it does not. */
    public void wake() {
        alarm.run();
    }

    private void unpark() {
        if (asleep) {
            LockSupport.unpark(owner);
        }
    }

    /** From now on the loop is woken in this way, and does not {@link #await}. */
    public void wakeBy(Runnable how) {
        alarm = how;
    }

    /** From now on a poke counts again: the caller looks at what was published, then takes the mail. Loop only. */
    public void heed() {
        poked = false;
    }

    /** Takes everything; the list is the caller's until the next call. Loop only. */
    public List<Mail<? super L>> drain() {
        draining.clear();
        synchronized (lock) {
            List<Mail<? super L>> full = filling;
            filling = draining;
            draining = full;
            for (Share share : shares) {
                if (share != null) {
                    share.turn();
                }
            }
            return full;
        }
    }

    /** Sleeps until something arrives, or for so long. Loop only. */
    public void await(long nanos) {
        owner = Thread.currentThread();
        asleep = true;
        if (!hasMail() && nanos > 0) {
            LockSupport.parkNanos(this, nanos);
            Thread.interrupted(); // a callback may have left it set, and then nothing would park; the loop ends
            // otherwise
        }
        asleep = false;
    }

    /** {@return whether there is something for a turn of the loop} */
    public boolean hasMail() {
        return poked || !isEmpty();
    }

    private boolean isEmpty() {
        synchronized (lock) {
            return filling.isEmpty();
        }
    }

    /** {@return what waits now; any thread} */
    public List<Mail<? super L>> waiting() {
        synchronized (lock) {
            return new ArrayList<>(filling);
        }
    }

    /** Lets go of letters that nobody waits for any more, none of which may have a size; any thread. */
    public void forget(Predicate<Mail<? super L>> isOver) {
        synchronized (lock) {
            filling.removeIf(isOver);
        }
    }

    /**
     * From now on nothing is added. What was is returned, behind what was drained last: a loop that failed has not delivered all
     * of it. Loop only.
     */
    public List<Mail<? super L>> close() {
        synchronized (lock) {
            closed = true;
            List<Mail<? super L>> rest = new ArrayList<>(draining);
            rest.addAll(filling);
            draining.clear();
            filling.clear();
            return rest;
        }
    }

    /** {@return how many bytes wait, or were taken by the last turn} */
    public long bytes() {
        synchronized (lock) {
            return Stream.of(shares)
                    .filter(Objects::nonNull)
                    .mapToLong(share -> share.filling + share.draining)
                    .sum();
        }
    }

    /** {@return how many frames were dropped} */
    public long dropped() {
        synchronized (lock) {
            return dropped;
        }
    }
}
