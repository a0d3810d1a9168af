package dev.multipaxos.wire;

/**
 * The last known address of a node, and the attributes that it announced. The address is only a hint: the node that
 * responds there must still identify itself.
 *
 * @param address {@code host:port}
 * @param bootCount how many times the node had opened its storage when it announced the address; 0 if the address comes
 *     from the bootstrap configuration or an operator
 * @param priority the leader priority; the eligible node with the highest priority leads
 * @param kind whether the node has a state machine
 * @param zone the node's zone; empty if none is configured
 */
public record Contact(int node, String address, long bootCount, int priority, Kind kind, String zone) {

    /** Whether a node has a state machine in addition to the log. */
    public enum Kind {
        /** The node has not announced its kind yet. */
        UNKNOWN(0),
        /** The node has a state machine. */
        STATE(1),
        /** The node is a witness: it has no state machine and never leads. */
        WITNESS(2);

        private final int number; // The number on the wire.

        Kind(int number) {
            this.number = number;
        }

        public int number() {
            return number;
        }

        /** {@return the kind with this wire number; {@link #UNKNOWN} for kinds added by later versions} */
        public static Kind of(int number) {
            return switch (number) {
                case 1 -> STATE;
                case 2 -> WITNESS;
                default -> UNKNOWN;
            };
        }
    }

    /** Creates a contact for a node of which only the address is known. */
    public Contact(int node, String address, long bootCount) {
        this(node, address, bootCount, 0, Kind.UNKNOWN, "");
    }

    /**
     * {@return whether this contact supersedes the known contact} It does so if its boot count is higher. It also does
     * so if the boot count and the address are the same, and only this contact specifies the node's kind.
     */
    public boolean supersedes(Contact known) {
        return bootCount > known.bootCount
                || (bootCount == known.bootCount
                        && known.kind == Kind.UNKNOWN
                        && kind != Kind.UNKNOWN
                        && address.equals(known.address));
    }
}
