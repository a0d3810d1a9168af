package dev.multipaxos.wire;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The only class that recognizes a refusal by its text. Three kinds of refusal have no {@link ErrorCode}: a response of
 * an earlier version, a refused connection and a request that a codec cannot decode. The public interfaces of
 * transports and codecs pass only a text, and so does the survey of a cluster. The texts must not change, because
 * earlier versions match them too.
 */
public final class RefusalTexts {
    /** An operator's own reason for not using a member. */
    public static final String TOO_OLD_FOR_OPERATOR =
            "its library is too old for this operator. Use the paxos command of its version";

    /** The reason with which a member closes its clients' connections in an orderly stop. */
    public static final String SHUTTING_DOWN = "the member is shutting down";

    /** The start of the reason with which a member refuses to relay a connection to a member that it cannot reach. */
    public static final String UNREACHABLE = "the requested member does not respond: ";

    private static final String NOT_JOINED = " has an empty directory and has not joined its cluster yet";
    private static final String OTHER_MEMBERS = ". The other members are at ";
    private static final String STARTING = " is starting; try again";
    private static final String SAME_ADDRESS = " at the same address; otherwise check the members' addresses";
    private static final String NOT_READY_REGEX =
            "(it refused the connection: )?(\\S+" + NOT_JOINED + "(: .*)?|the node at \\S+" + STARTING + ")";

    private RefusalTexts() {}

    public static String notJoined(String address) {
        return address + NOT_JOINED;
    }

    public static String starting(String address) {
        return "the node at " + address + STARTING;
    }

    /**
     * {@return the end of a reason for a connection that has reached another node than was intended} The advice covers
     * two causes, which a node cannot tell apart: either the address is wrong, or a new node has taken over a member's
     * address and the change that replaces the member is not proposed yet.
     */
    public static String addressAdvice(int found, int intended) {
        return ". This is expected while node " + found + " replaces node " + intended + SAME_ADDRESS;
    }

    /** {@return the end of the reason with which a member refuses a client for lack of room} */
    public static String otherMembers(List<String> addresses) {
        return addresses.isEmpty() ? "" : OTHER_MEMBERS + String.join(", ", addresses);
    }

    /** {@return the addresses that {@link #otherMembers} has put at the end of a text} */
    public static List<String> otherMembersIn(String text) {
        int start = text.indexOf(OTHER_MEMBERS);
        return start < 0
                ? List.of()
                : List.of(text.substring(start + OTHER_MEMBERS.length()).split(", ", -1));
    }

    /** {@return the code of a failed connection, whose text either side has reported} */
    public static ErrorCode codeOfConnection(String text) {
        if (text.endsWith(SAME_ADDRESS) || text.matches(NOT_READY_REGEX)) {
            return ErrorCode.TRANSIENT;
        } else if (text.equals(SHUTTING_DOWN)) {
            return ErrorCode.SHUTTING_DOWN;
        } else if (text.startsWith(UNREACHABLE)) {
            return ErrorCode.MEMBER_UNREACHABLE;
        } else if (text.contains("(option clientConnectionsMax)")) {
            return ErrorCode.TOO_MANY_CLIENTS;
        } else if (text.contains(": the client expects cluster ")) {
            return ErrorCode.OTHER_CLUSTER;
        } else if (text.contains("this is a PaxosHost")) {
            return ErrorCode.NOT_A_NODE;
        } else if (text.contains("it asks for group " + Integer.MAX_VALUE)) {
            return ErrorCode.NOT_A_HOST;
        }
        return text.contains("TLS") ? ErrorCode.TLS : ErrorCode.OTHER;
    }

    /** {@return why a node without an id waits, according to its refusal of a connection; null for any other text} */
    public static @Nullable String reasonForWaiting(String text) {
        String prefix = NOT_JOINED + ": ";
        int start = text.indexOf(prefix);
        return start < 0 ? null : text.substring(start + prefix.length());
    }

    /** {@return whether a text reports a denial} The survey of a cluster keeps only the text of each failure. */
    public static boolean isDenial(String text) {
        return text.contains("denied by the authorizer");
    }

    /** {@return the code of a failed request} The text counts only if the response has no code. */
    public static ErrorCode codeOfResponse(ErrorCode sent, String text) {
        if (sent != ErrorCode.NONE) {
            return sent;
        } else if (isDenial(text)) {
            return ErrorCode.DENIED;
        }
        return text.contains("a later version of paxos-sql") ? ErrorCode.UNSUPPORTED : ErrorCode.OTHER;
    }
}
