package dev.multipaxos.runtime.host.catalog;

import dev.multipaxos.util.OneLineLog;
import java.util.List;

/**
 * Checks whether the groups have enough replicas and are spread over the zones ({@link PlacementSurvey}). The check is
 * repeated when the catalog or the reachable hosts have changed, at most once a second. Each problem that concerns
 * zones is logged once.
 */
public final class PlacementMonitor {

    private static final OneLineLog LOG = OneLineLog.of(PlacementMonitor.class);
    private static final long INTERVAL_NANOS = 1_000_000_000;

    /** A problem is logged if it lasts this long. Shorter ones are normal while hosts join or groups move. */
    private static final long LOG_AFTER_NANOS = 5 * INTERVAL_NANOS;

    private record Inputs(long version, List<Integer> heard, boolean isLeader) {}

    private final Catalog catalog;
    private final int self;
    private volatile Inputs inputs = new Inputs(-1, List.of(), false);
    private volatile PlacementSurvey survey = PlacementSurvey.NONE;
    private long startNanos;
    private List<String> keys = List.of();
    private long keysNanos;
    private List<String> logged = List.of();

    public PlacementMonitor(Catalog catalog, int self, long nowNanos) {
        this.catalog = catalog;
        this.self = self;
        this.startNanos = nowNanos - INTERVAL_NANOS;
    }

    /** {@return the problems that the last survey found} Any thread may call this. */
    public List<String> problems() {
        return List.copyOf(survey.problems().values());
    }

    /** {@return whether the caller must arrange a call of {@link #survey}} Only the loop may call this. */
    public boolean takeDue(List<Integer> heard, boolean isLeader, long nowNanos) {
        log(survey, nowNanos);
        Inputs now = new Inputs(catalog.version(), heard, isLeader);
        if (nowNanos - startNanos < INTERVAL_NANOS || now.equals(inputs)) {
            return false;
        }
        inputs = now;
        startNanos = nowNanos;
        return true;
    }

    /**
     * Examines all groups. Only the catalog's apply thread may call this.
     *
     * @return whether this host must propose the catalog command {@code Repair}, which moves or adds replicas
     */
    public boolean survey() {
        Inputs now = inputs;
        PlacementSurvey found = PlacementSurvey.of(catalog, now.heard());
        survey = found;
        return now.isLeader() && found.isRepairable();
    }

    private void log(PlacementSurvey found, long nowNanos) {
        List<String> now = found.problems().keySet().stream()
                .filter(key -> !key.equals(PlacementSurvey.TOO_FEW)) // A small cluster is no cause for a warning.
                .toList();
        if (!now.equals(keys)) {
            keys = now;
            keysNanos = nowNanos;
        } else if (!now.equals(logged) && nowNanos - keysNanos >= LOG_AFTER_NANOS) {
            now.stream()
                    .filter(key -> !logged.contains(key))
                    .forEach(key ->
                            LOG.warn("host {}: {}", self, found.problems().get(key)));
            logged = now;
        }
    }
}
