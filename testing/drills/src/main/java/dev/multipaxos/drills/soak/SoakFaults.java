package dev.multipaxos.drills.soak;

import dev.multipaxos.core.Quorums;
import dev.multipaxos.examples.kv.demo.Survey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Injects random faults. In each fault, a server is killed (and later restarted), frozen, or partitioned from the
 * others. Occasionally all servers are killed at once. Except in that case, the faults always leave a majority of the
 * members healthy. Used by one thread.
 */
final class SoakFaults {
    private static final long PAUSE_MILLIS_MAX = 3_000;
    private static final long LASTS_MILLIS_MIN = 200;
    private static final long LASTS_MILLIS_MAX = 5_000;
    private static final int ALL_ONE_IN = 15;

    /** The kinds of fault. */
    enum Kind {
        KILLED,
        HUNG,
        CUT_OFF
    }

    private record ActiveFault(Kind kind, long begunNanos, long lastsNanos) {
        boolean isOver(long nowNanos) {
            return nowNanos - begunNanos >= lastsNanos;
        }
    }

    private final SoakCluster cluster;
    private final Survey survey;
    private final Random random;
    /** The active faults, by server id. */
    private final Map<Integer, ActiveFault> open = new HashMap<>();
    /** The servers whose fault has ended but that have not responded yet. */
    private final Set<Integer> recovering = new HashSet<>();

    private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
    private int allKilled;
    private long nextNanos = System.nanoTime();

    SoakFaults(SoakCluster cluster, Survey survey, Random random) {
        this.cluster = cluster;
        this.survey = survey;
        this.random = random;
    }

    /** Ends the faults that have expired, and injects a new fault if one is due. */
    void step(Collection<Integer> members) {
        long now = System.nanoTime();
        List<Integer> over = new ArrayList<>();
        open.forEach((server, activeFault) -> {
            if (activeFault.isOver(now)) {
                over.add(server);
            }
        });
        over.forEach(this::end);
        if (now - nextNanos < 0) {
            return;
        }
        nextNanos = now + TimeUnit.MILLISECONDS.toNanos(random.nextLong(PAUSE_MILLIS_MAX));
        recovering.removeIf(server -> survey.status(server).isPresent());
        List<Integer> well = new ArrayList<>(members);
        well.removeAll(open.keySet());
        well.removeAll(recovering);
        if (well.size() == members.size() && random.nextInt(ALL_ONE_IN) == 0) {
            allKilled++;
            well.forEach(server -> begin(server, Kind.KILLED));
        } else if (well.size() > Quorums.majority(members.size()).phase2()) {
            Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
            counts.merge(kind, 1, Integer::sum);
            begin(well.get(random.nextInt(well.size())), kind);
        }
    }

    /** Partitions a server from the others until {@link #clearFault} is called. */
    void cutOff(int server) {
        clearFault(server);
        cluster.cutOff(server);
        open.put(server, new ActiveFault(Kind.CUT_OFF, System.nanoTime(), Long.MAX_VALUE));
    }

    private void begin(int server, Kind kind) {
        switch (kind) {
            case KILLED -> cluster.server(server).kill();
            case HUNG -> cluster.server(server).signal("STOP");
            case CUT_OFF -> cluster.cutOff(server);
        }
        long millis = random.nextLong(LASTS_MILLIS_MIN, LASTS_MILLIS_MAX);
        open.put(server, new ActiveFault(kind, System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(millis)));
    }

    private void end(int server) {
        ActiveFault activeFault = open.remove(server);
        if (activeFault == null) {
            return;
        }
        switch (activeFault.kind()) {
            case KILLED -> cluster.server(server).start();
            case HUNG -> cluster.server(server).signal("CONT");
            case CUT_OFF -> cluster.heal(server);
        }
        recovering.add(server);
    }

    /** {@return whether the server is down because of an injected kill} */
    boolean hasKilled(int server) {
        ActiveFault activeFault = open.get(server);
        return activeFault != null && activeFault.kind() == Kind.KILLED;
    }

    /** Ends all active faults. */
    void endAll() {
        List.copyOf(open.keySet()).forEach(this::end);
    }

    /** Ends a server's active fault, if any, and stops tracking its recovery. */
    void clearFault(int server) {
        end(server);
        recovering.remove(server);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%d servers killed, %d frozen, %d cut off; %d times all killed at once",
                counts.getOrDefault(Kind.KILLED, 0),
                counts.getOrDefault(Kind.HUNG, 0),
                counts.getOrDefault(Kind.CUT_OFF, 0),
                allKilled);
    }
}
