package dev.multipaxos.runtime.host.monitor;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.NodeLog.Warning;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Keeps one problem from producing one log line per group. The first warning of a kind is logged immediately, so that a
 * crash cannot lose it. Its repetitions are only counted, and are summarized in one line with the number of groups and
 * a few of their names. The first summary is logged when the repetitions pause, and later summaries at most once a
 * minute. Two warnings are of the same kind if the same statement logs them, and their exceptions have the same class
 * and origin. Thread-safe.
 */
public final class GroupWarnings {

    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long FIRST_SUMMARY_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int NAMES_MAX = 3;

    /** Beyond this many kinds at a time, further kinds are counted together. */
    private static final int KINDS_MAX = 50;

    private static final int CAUSES_MAX = 16;

    /**
     * Matches numbers and hashes, which are ignored when warnings are compared. Some statements log preformatted text,
     * in which these values differ from group to group.
     */
    private static final Pattern NUMBERS = Pattern.compile("\\b[a-f]*+\\d\\w*+");

    /** The repetitions of one kind of warning that have not been logged yet. */
    private static final class Repeats {
        private final Set<String> groups = new LinkedHashSet<>();
        private @Nullable Warning last;
        private long count;
        private long loggedNanos;
        private long lastNanos;
        private boolean isSummarized;

        Repeats(long nowNanos) {
            loggedNanos = nowNanos;
        }

        boolean isDue(long nowNanos) {
            return isSummarized
                    ? nowNanos - loggedNanos >= AGAIN_NANOS
                    : nowNanos - lastNanos >= QUIET_NANOS || nowNanos - loggedNanos >= FIRST_SUMMARY_NANOS;
        }
    }

    private final int host;
    private final TimeSource time;
    private final Map<String, Repeats> kinds = new LinkedHashMap<>(); // guarded by this
    private boolean isClosed; // guarded by this

    public GroupWarnings(int host, TimeSource time) {
        this.host = host;
        this.time = time;
    }

    /**
     * Records a warning.
     *
     * @param group the name of the group; empty if the warning does not concern one group
     * @return whether the caller must log the warning, because it is the first of its kind
     */
    public boolean admits(String group, Warning warning) {
        String kind = kind(warning);
        long nowNanos = time.nanoTime();
        synchronized (this) {
            String key = kinds.size() < KINDS_MAX || kinds.containsKey(kind) ? kind : "";
            Repeats repeats = kinds.get(key);
            if (repeats == null || isClosed) {
                kinds.put(key, new Repeats(nowNanos));
                return true;
            }
            repeats.count++;
            repeats.last = warning;
            repeats.lastNanos = nowNanos;
            if (!group.isEmpty()) {
                repeats.groups.add(group);
            }
            return false;
        }
    }

    private static String kind(Warning warning) {
        String kind =
                warning.logger() + " " + NUMBERS.matcher(warning.pattern()).replaceAll("#");
        Throwable root = rootCause(warning.cause());
        if (root == null) {
            return kind;
        }
        StackTraceElement[] stack = root.getStackTrace();
        return kind + " " + root.getClass().getName() + (stack.length == 0 ? "" : " " + stack[0]);
    }

    private static @Nullable Throwable rootCause(@Nullable Throwable failure) {
        Throwable root = failure;
        for (int i = 0; i < CAUSES_MAX && root != null && root.getCause() != null; i++) {
            root = root.getCause();
        }
        return root;
    }

    /** {@return a logging context without a prefix, whose warnings are counted for the given group} */
    public NodeLog.GroupLogContext context(String group) {
        return new NodeLog.GroupLogContext() {
            @Override
            public String prefix() {
                return "";
            }

            @Override
            public Level level(Level wanted) {
                return wanted;
            }

            @Override
            public boolean admits(Warning warning) {
                return GroupWarnings.this.admits(group, warning);
            }
        };
    }

    /** Logs the summaries that are due. Call this several times per second. */
    public void logIfDue() {
        summarize(false).forEach(GroupWarnings::log);
    }

    /**
     * Logs all remaining summaries. After this call, each warning is logged individually, because no summary would
     * follow.
     */
    public void close() {
        summarize(true).forEach(GroupWarnings::log);
    }

    private static void log(Warning summary) {
        OneLineLog.of(summary.logger()).log(summary.level(), summary.message());
    }

    private synchronized List<Warning> summarize(boolean closes) {
        isClosed |= closes;
        long nowNanos = time.nanoTime();
        List<Warning> summaries = new ArrayList<>();
        kinds.forEach((key, repeats) -> {
            Warning last = repeats.last;
            if (last != null && (closes || repeats.isDue(nowNanos))) {
                summaries.add(new Warning(last.logger(), last.level(), "", summary(key, repeats, last), null));
                repeats.last = null;
                repeats.count = 0;
                repeats.groups.clear();
                repeats.loggedNanos = nowNanos;
                repeats.isSummarized = true;
            }
        });
        kinds.values().removeIf(repeats -> repeats.last == null && nowNanos - repeats.loggedNanos >= AGAIN_NANOS);
        return summaries;
    }

    private String summary(String key, Repeats repeats, Warning last) {
        int groups = repeats.groups.size();
        String names =
                repeats.groups.stream().limit(NAMES_MAX).map(PeerText::quoted).collect(Collectors.joining(", "));
        String by = " by " + groups + (groups == 1 ? " group (" : " groups (") + names
                + (groups > NAMES_MAX ? " and " + (groups - NAMES_MAX) + " more)" : ")");
        String what = key.isEmpty()
                ? repeats.count + " warnings of various kinds were reported"
                : "a message was repeated " + (repeats.count == 1 ? "once" : repeats.count + " times");
        Throwable cause = last.cause() instanceof ApplicationFailure failure ? failure.getCause() : last.cause();
        return "host " + host + ": " + what + (groups == 0 ? "" : by) + "; level DEBUG shows each. The last one: "
                + last.message()
                + (cause == null ? "" : " (" + PeerText.oneLine(cause.toString()) + ")");
    }
}
