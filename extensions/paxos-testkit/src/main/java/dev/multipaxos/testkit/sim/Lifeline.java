package dev.multipaxos.testkit.sim;

/** The line of one node in a {@link Diagram}, drawn piece by piece from the top down. */
final class Lifeline {

    private final double x;
    private final Svg standing = new Svg();
    private final Svg doing = new Svg();
    private Trace.Standing now;
    private double since;
    private double syncingSince = -1; // negative if no fsync is in progress
    private double pausedSince = -1;

    Lifeline(double x, double top, Trace.Standing first) {
        this.x = x;
        this.since = top;
        this.now = first;
    }

    /** Records that the node starts, stops, becomes leader or steps down. */
    void turns(double y, Step.Kind kind) {
        close(y);
        now = now.after(kind);
        if (now == Trace.Standing.DOWN) {
            syncEnded(y);
        }
    }

    private void close(double y) {
        if (now == Trace.Standing.LEADING) {
            standing.line("leads", x, since, x, y);
        }
        standing.line(now == Trace.Standing.DOWN ? "down" : "up", x, since, x, y);
        since = y;
    }

    void syncStarted(double y) {
        syncingSince = y;
    }

    /** Records the end of an fsync, successful or not. */
    void syncEnded(double y) {
        if (syncingSince >= 0) {
            doing.line("forcing", x, syncingSince, x, y);
        }
        syncingSince = -1;
    }

    void pauses(double y) {
        pausedSince = y;
    }

    /** Records activity of the node, which ends any pause. */
    void actsAt(double y) {
        if (pausedSince >= 0 && y > pausedSince) {
            doing.line("paused", x, pausedSince, x, y);
            pausedSince = -1;
        }
    }

    void draw(Svg page, double bottom) {
        close(bottom);
        actsAt(bottom);
        syncEnded(bottom);
        page.with(standing).with(doing);
    }
}
