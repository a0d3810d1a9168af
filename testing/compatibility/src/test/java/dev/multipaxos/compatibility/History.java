package dev.multipaxos.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keeps every command with its slot and its log time, so any difference in a replay changes the state. */
class History implements StateMachine<String, String> {

    private final List<String> lines = new ArrayList<>();

    /** The callbacks since the last command. They appear in the next command's line, so time alone changes no line. */
    String events = "";

    /** The log time in milliseconds at which the timer fires, or 0. */
    long dueMillis;

    /** Also keeps the session of each command. */
    static class WithSessions extends History {
        @Override
        @SuppressWarnings("deprecation") // Stored logs replay through this method.
        String describe(Context at) {
            return super.describe(at) + " in session " + at.session();
        }
    }

    /** Also sets a timer with each command, and keeps the callbacks. */
    static final class WithCallbacks extends WithSessions {
        @Override
        public String apply(Context at, String command) {
            dueMillis = at.logTime().toEpochMilli() + 1;
            return super.apply(at, command);
        }

        @Override
        public @Nullable Instant nextTimer() {
            return dueMillis == 0 ? null : Instant.ofEpochMilli(dueMillis);
        }

        @Override
        public void onTimer(Context at) {
            dueMillis = 0;
            events += ", after the timer of slot " + at.slot();
        }

        @Override
        public void sessionEnded(Context at, long session) {
            events += ", after the end of session " + session;
        }
    }

    String describe(Context at) {
        return "in slot " + at.slot() + " at " + at.logTime();
    }

    @Override
    public String apply(Context at, String command) {
        lines.add(command.strip() + " " + describe(at) + events);
        events = "";
        return Integer.toString(lines.size());
    }

    List<String> lines() {
        return List.copyOf(lines);
    }

    @Override
    public Snapshot snapshot() {
        byte[] bytes = (dueMillis + "\n" + events + "\n" + String.join("\n", lines)).getBytes(UTF_8);
        return out -> out.write(bytes);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        String[] parts = new String(in.readAllBytes(), UTF_8).split("\n", 3);
        dueMillis = Long.parseLong(parts[0]);
        events = parts[1];
        lines.clear();
        parts[2].lines().forEach(lines::add);
    }
}
