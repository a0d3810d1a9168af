package dev.multipaxos.spi;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Signals a storage failure. The message states the file, the problem and the remedy. */
public class StorageException extends IOException {
    private static final long serialVersionUID = 1;

    /** The kind of failure. {@code docs/guide/errors.md} describes how to handle each. */
    public enum Code {
        /** The storage is in use by another process, or by another node in this process. */
        IN_USE,
        /** The storage belongs to another node, or was bootstrapped with different members or settings. */
        FOREIGN,
        /** The storage was written in a format that this version does not support. */
        UNKNOWN_VERSION,
        /** A required file is missing. */
        MISSING_FILE,
        /** Data that was marked as durable is corrupt. */
        DAMAGED,
        /**
         * A read, write or fsync failed. After a failed write or fsync, the state of any data that was not yet marked
         * as durable is unknown until a restart.
         */
        IO_FAILED
    }

    private final Code code;

    /**
     * Creates an exception.
     *
     * @param code the kind of failure
     * @param message states the file, the problem and the remedy
     * @param cause the error from the operating system, if any
     */
    public StorageException(Code code, String message, @Nullable Throwable cause) {
        super(code + ": " + message, cause);
        this.code = code;
    }

    /** {@return the kind of failure} */
    public Code code() {
        return code;
    }
}
