package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.execution.ReplacedJar;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import org.jspecify.annotations.Nullable;

/**
 * Asks the application's authorizer whether a client may perform an action. The authorizer may be slow, so it must
 * never run on the event loop.
 */
final class Permission {

    /** The maximum length of an error text, which is sent to the client. */
    private static final int TEXT_CHARS_MAX = 500;

    private Permission() {}

    /** {@return why the client may not perform the action; null if it may} */
    static @Nullable String refusal(Caller caller, Action action) {
        String who = caller.name().isEmpty() ? "a client without a name" : "client " + caller.name();
        InterruptFlag.clear(); // the codec may have left the interrupt flag set when it checked the previous command
        try {
            return caller.authorizer().permits(caller.name(), action)
                    ? null
                    : who + " may not " + named(action) + ": denied by the authorizer of this member";
        } catch (Throwable thrown) {
            String why = "the authorizer of this member failed for " + who + ": " + ReplacedJar.reason(thrown);
            return why.length() <= TEXT_CHARS_MAX ? why : why.substring(0, TEXT_CHARS_MAX);
        } finally {
            InterruptFlag.clear();
        }
    }

    private static String named(Action action) {
        return switch (action) {
            case PROPOSE -> "propose commands";
            case READ -> "read";
            case CHANGE_MEMBERS -> "change the members";
            case OPERATE -> "operate this member";
        };
    }
}
