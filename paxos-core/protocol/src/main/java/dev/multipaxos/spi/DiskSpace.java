package dev.multipaxos.spi;

/**
 * The free space on the disk that a {@link DurableStorage} uses.
 *
 * @param level how the free space affects the node
 * @param usableBytes how many bytes this process can still write; {@link Long#MAX_VALUE} if unlimited or unknown
 * @param reason a human-readable explanation of why the level is not {@link Level#PLENTY}, such as the thresholds for
 *     the free space and the setting that changes them, or of why the space is unknown; empty if there is no
 *     explanation
 */
public record DiskSpace(Level level, long usableBytes, String reason) {

    /** How the free space affects the node. */
    public enum Level {
        /** There is enough free space. */
        PLENTY,
        /** Free space is running low and an operator should be warned. The node works as usual. */
        LOW,
        /**
         * The disk is nearly full, and the remaining space is reserved for promises and snapshots. Until space is
         * freed, the node accepts no new values and does not lead. It still makes promises and responds to messages. It
         * also resends a vote that is already on its disk, because that needs no write.
         */
        FULL
    }

    /** The free space of a storage that cannot fill up or cannot measure its free space. */
    public static final DiskSpace PLENTY = new DiskSpace(Level.PLENTY, Long.MAX_VALUE);

    /** The result of the default method. The runtime reads this field by its name. */
    static final DiskSpace UNKNOWN =
            new DiskSpace(Level.PLENTY, Long.MAX_VALUE, "unknown, because the storage lacks DurableStorage.space");

    /**
     * Creates an instance without a reason.
     *
     * @param level how the free space affects the node
     * @param usableBytes how many bytes this process can still write
     */
    public DiskSpace(Level level, long usableBytes) {
        this(level, usableBytes, "");
    }

    /** {@return whether the node must reject new values} */
    public boolean isFull() {
        return level == Level.FULL;
    }
}
