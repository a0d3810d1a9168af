package dev.multipaxos.runtime.calls;

import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.spi.Caller;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Asks the application's authorizer whether a client may perform an action. The authorizer may be slow, so it must
 * never run on the event loop.
 */
public final class Permission {

    /** The maximum length of an error text, which is sent to the client. */
    private static final int TEXT_CHARS_MAX = 500;

    private static final Pattern ID = Pattern.compile("node/([0-9]{1,9})");

    private static final String HOW_TO_OPERATE = ", whose default rule requires an operator's token (paxos token"
            + " --operator), a member's credentials, or a name that the members list in Tls.withOperators";

    /** Why a client may not perform an action. */
    public record Denial(ErrorCode code, String text) {
        /** {@return the denial by an authorizer that has returned false} */
        public static Denial of(String problem) {
            return of(problem, "");
        }

        private static Denial of(String problem, String advice) {
            return new Denial(ErrorCode.DENIED, problem + ": denied by the authorizer of this member" + advice);
        }

        public AdminResponse toResponse(long id) {
            return AdminResponse.refused(id, code, text);
        }
    }

    private Permission() {}

    /** {@return why the client may not perform the action; null if it may} */
    public static @Nullable Denial refusal(Caller caller, Action action) {
        String who = who(caller);
        InterruptFlag.clear(); // the codec may have left the interrupt flag set when it checked the previous command
        try {
            return caller.authorizer().permits(caller.name(), action)
                    ? null
                    : Denial.of(
                            who + " may not " + named(action), caller.hasDefaultPermissions() ? HOW_TO_OPERATE : "");
        } catch (Throwable thrown) {
            String why = "the authorizer of this member failed for " + who + ": " + ReplacedJar.reason(thrown);
            return new Denial(ErrorCode.OTHER, why.substring(0, Math.min(why.length(), TEXT_CHARS_MAX)));
        } finally {
            InterruptFlag.clear();
        }
    }

    /**
     * Like {@link #refusal}, for a request that every client with the default permissions may make: a command, a query,
     * a status or the change feed.
     */
    public static @Nullable Denial ordinaryRefusal(Caller caller, Action action) {
        return caller.hasDefaultPermissions() ? null : refusal(caller, action);
    }

    /**
     * {@return why a client may not look up a group; null if it may} A client may look up a group if it has at least
     * one of the permissions to read, to propose and to operate.
     *
     * @param forGroup a result of {@link #forGroup}
     */
    public static @Nullable Denial lookupRefusal(Caller forGroup) {
        for (Action action : List.of(Action.READ, Action.PROPOSE, Action.OPERATE)) {
            if (refusal(forGroup, action) == null) {
                return null;
            }
        }
        return Denial.of(who(forGroup) + " may not propose commands, read or operate this group");
    }

    private static String who(Caller caller) {
        return caller.name().isEmpty() ? "a client without a name" : "client " + caller.name();
    }

    /** {@return a copy of the caller whose permission checks ask the authorizer about the named group of a host} */
    public static Caller forGroup(Caller caller, String group) {
        return caller.hasDefaultPermissions()
                ? caller
                : new Caller(
                        caller.name(), (client, action) -> caller.authorizer().permits(client, action, group));
    }

    /** {@return a copy of a result of {@link #forGroup} that may also propose and read, as upkeep does} */
    public static Caller forUpkeep(Caller forGroup) {
        return new Caller(
                forGroup.name(),
                (client, action) -> action == Action.PROPOSE
                        || action == Action.READ
                        || forGroup.authorizer().permits(client, action));
    }

    private static String named(Action action) {
        return switch (action) {
            case PROPOSE -> "propose commands";
            case READ -> "read";
            case CHANGE_MEMBERS -> "change the members";
            case OPERATE -> "operate this member";
        };
    }

    /** {@return the node id in the caller's certificate; 0 for a client's certificate or a machine certificate} */
    public static int memberId(Caller caller) {
        Matcher id = ID.matcher(caller.name());
        return id.matches() ? Integer.parseInt(id.group(1)) : 0;
    }
}
