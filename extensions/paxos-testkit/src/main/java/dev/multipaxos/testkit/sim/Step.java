package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Message;

/** One step of a run, as recorded in a {@link Trace}. */
sealed interface Step {

    /** {@return the number of the event that this step belongs to} */
    long event();

    /** {@return the time of the step, in microseconds of the simulated clock} */
    long micros();

    /** {@return a human-readable line} */
    String line();

    /** A step in the delivery of a message. */
    sealed interface OfMessage extends Step {
        /** {@return the number that links the sending of a message to its arrival} */
        long flight();

        int from();

        int to();

        Message message();

        /** {@return the name of the message's group on hosts, and otherwise an empty string} */
        String group();

        default String prefix() {
            return group().isEmpty() ? "" : group() + ": ";
        }
    }

    /** A message is sent. */
    record Sent(long event, long micros, long flight, int from, int to, Message message, String group)
            implements OfMessage {
        Sent(long event, long micros, long flight, int from, int to, Message message) {
            this(event, micros, flight, from, to, message, "");
        }

        @Override
        public String line() {
            return from + " → " + to + "  sends " + prefix() + MessageText.full(message);
        }
    }

    /** A message arrives. {@code again} marks a duplicate. */
    record Arrived(long event, long micros, long flight, int from, int to, Message message, boolean again, String group)
            implements OfMessage {
        Arrived(long event, long micros, long flight, int from, int to, Message message, boolean again) {
            this(event, micros, flight, from, to, message, again, "");
        }

        @Override
        public String line() {
            return from + " → " + to + (again ? "  again " : "  brings ") + prefix() + MessageText.full(message);
        }
    }

    /** A message is lost, either on sending or on arrival. */
    record Lost(long event, long micros, long flight, int from, int to, Message message, String why, String group)
            implements OfMessage {
        Lost(long event, long micros, long flight, int from, int to, Message message, String why) {
            this(event, micros, flight, from, to, message, why, "");
        }

        @Override
        public String line() {
            return from + " → " + to + "  lost (" + why + ") " + prefix() + MessageText.full(message);
        }
    }

    /** The kind of an event at a node. */
    enum Kind {
        START("▲"),
        CRASH("✕"),
        STOP("■"),
        PAUSE("‖"),
        SYNC("◦"),
        SYNCED("•"),
        CAMPAIGN("?"),
        LEAD("★"),
        STEP_DOWN("☆"),
        EXECUTE("✓"),
        CALL("»"),
        NOTE("·");

        private final String mark;

        Kind(String mark) {
            this.mark = mark;
        }

        String mark() {
            return mark;
        }
    }

    /** An event at one node. */
    record AtNode(long event, long micros, int node, Kind kind, String what) implements Step {
        @Override
        public String line() {
            return "node " + node + "  " + kind.mark() + " " + what;
        }
    }

    /** An event in the environment. */
    record World(long event, long micros, String what) implements Step {
        @Override
        public String line() {
            return "── " + what;
        }
    }
}
