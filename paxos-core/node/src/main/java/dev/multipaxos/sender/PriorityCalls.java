package dev.multipaxos.sender;

import java.util.function.Supplier;

/**
 * Marks the library's own small and urgent calls, such as the renewals of locks, so that the application's calls cannot
 * crowd them out ({@code docs/decisions/0090}). A marked call has an allowance of its own. A marked command goes
 * through a second session, so it passes the handle's other commands and is not ordered with them.
 *
 * <p>This class marks the calling thread, for the calls of {@code Locks.builder}, which pass through an
 * application's wrapper of a handle. Other calls carry the mark in their {@code CallOptions}.
 */
public final class PriorityCalls {
    /** The window of the second session. It is smaller than a member's reserve, so that every frame fits. */
    public static final int WINDOW = 32;

    private static final ThreadLocal<Boolean> IS_ACTIVE = ThreadLocal.withInitial(() -> false);

    private PriorityCalls() {}

    /** Runs a function, and marks the calls that it makes on this thread. */
    public static <T> T submit(Supplier<T> call) {
        boolean wasActive = IS_ACTIVE.get();
        IS_ACTIVE.set(true);
        try {
            return call.get();
        } finally {
            IS_ACTIVE.set(wasActive);
        }
    }

    /** {@return whether the current thread is inside {@link #submit}} */
    public static boolean isActive() {
        return IS_ACTIVE.get();
    }
}
