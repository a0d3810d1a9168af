package dev.multipaxos.wire;

import dev.multipaxos.wire.proto.ClientProto;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The cause of a refusal, for code that reacts to it. A response carries its code beside its text. A refusal that has
 * only a text gets its code from {@link RefusalTexts}.
 */
public enum ErrorCode {
    /** The response is not a refusal, or comes from an earlier version. */
    NONE(ClientProto.ErrorCode.ERROR_CODE_UNSPECIFIED_VALUE),
    /** Only the text describes the cause. */
    OTHER(ClientProto.ErrorCode.ERROR_CODE_OTHER_VALUE),
    /** The authorizer has denied the request. */
    DENIED(ClientProto.ErrorCode.ERROR_CODE_DENIED_VALUE),
    /** The request needs a later version than the member runs. */
    UNSUPPORTED(ClientProto.ErrorCode.ERROR_CODE_UNSUPPORTED_VALUE),

    // The following codes describe failed connections. No response carries them.

    /** The refusal is part of every bootstrap or replacement, and deserves a warning only if it lasts. */
    TRANSIENT,
    /** The member is stopping in an orderly way. */
    SHUTTING_DOWN,
    /** The member has reached its limit of clients. */
    TOO_MANY_CLIENTS,
    /** A relay cannot reach the requested member. */
    MEMBER_UNREACHABLE,
    /** The member belongs to another cluster than the client expects. */
    OTHER_CLUSTER,
    /** A host has refused a handshake that is meant for a standalone node. */
    NOT_A_NODE,
    /** A standalone node has refused an operator's handshake that is meant for a host. */
    NOT_A_HOST,
    /** The two sides disagree about TLS, or the TLS handshake has failed. */
    TLS,
    /** No member has responded at any address. */
    NO_RESPONSE;

    private final int number;

    ErrorCode(int number) {
        this.number = number;
    }

    ErrorCode() {
        this(ClientProto.ErrorCode.ERROR_CODE_OTHER_VALUE);
    }

    public int number() {
        return number;
    }

    /** {@return the code with this wire number; {@link #OTHER} for codes added by later versions} */
    public static ErrorCode fromNumber(int number) {
        return switch (number) {
            case ClientProto.ErrorCode.ERROR_CODE_UNSPECIFIED_VALUE -> NONE;
            case ClientProto.ErrorCode.ERROR_CODE_DENIED_VALUE -> DENIED;
            case ClientProto.ErrorCode.ERROR_CODE_UNSUPPORTED_VALUE -> UNSUPPORTED;
            default -> OTHER;
        };
    }

    /**
     * Attaches this code to an exception, unless the code says nothing about the cause. The public exceptions have no
     * field for a code, so it becomes a suppressed exception.
     *
     * @return the same exception
     */
    public <T extends Throwable> T attachTo(T failure) {
        if (this != NONE && this != OTHER) {
            failure.addSuppressed(new Attached(this));
        }
        return failure;
    }

    public boolean isAttachedTo(Throwable failure) {
        return attachedTo(failure).contains(this);
    }

    /** {@return the codes of an exception} An exception that summarizes several failures may have several. */
    public static List<ErrorCode> attachedTo(Throwable failure) {
        return Arrays.stream(failure.getSuppressed())
                .flatMap(each -> each instanceof Attached attached ? Stream.of(attached.code) : Stream.empty())
                .toList();
    }

    private static final class Attached extends Exception {
        private static final long serialVersionUID = 1;

        private final ErrorCode code;

        Attached(ErrorCode code) {
            super(code.name(), null, false, false);
            this.code = code;
        }
    }
}
