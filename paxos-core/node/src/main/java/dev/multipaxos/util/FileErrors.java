package dev.multipaxos.util;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Finds the remedy for an error that comes from the limits or permissions of the process, and not from the disk. */
public final class FileErrors {
    private static final int CAUSES_MAX = 32;

    /** What the process lacks. */
    public enum Lack {
        DESCRIPTORS("Raise the limit (ulimit -n)"),
        MEMORY("Raise the limit on memory that has run out (-Xmx, -XX:MaxDirectMemorySize or that of the container)"),
        PERMISSION("Correct the owner and permissions of its files, or its mount");

        private final String action;

        Lack(String action) {
            this.action = action;
        }

        public String remedy() {
            return action + ", and restart this member";
        }
    }

    private FileErrors() {}

    /** {@return the lack that an error or one of its causes reports; null if none} Java has no error numbers. */
    public static @Nullable Lack lack(Throwable error) {
        Throwable cause = error;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++, cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage());
            if (text.contains("Too many open files")) {
                return Lack.DESCRIPTORS;
            } else if (cause instanceof OutOfMemoryError || text.contains("Cannot allocate memory")) {
                return Lack.MEMORY;
            } else if (cause instanceof AccessDeniedException || text.contains("Read-only file system")) {
                return Lack.PERMISSION;
            }
        }
        return null;
    }

    /** {@return the remedy for an error or one of its causes, or {@code otherwise} if none is known} */
    public static String remedy(Throwable error, String otherwise) {
        Lack lack = lack(error);
        return lack == null ? otherwise : lack.remedy();
    }

    /** {@return whether the process has run out of file descriptors or memory} Such an error says nothing of a disk. */
    public static boolean isProcessLimit(Throwable error) {
        Lack lack = lack(error);
        return lack == Lack.DESCRIPTORS || lack == Lack.MEMORY;
    }

    /** {@return the message of an error, followed by its remedy if one is known and the message lacks it} */
    public static String explain(Throwable error) {
        // The message of a FileSystemException may be just a path.
        String message = error instanceof FileSystemException
                ? error.toString()
                : Objects.requireNonNullElse(error.getMessage(), error.toString());
        String remedy = remedy(error, "");
        return message.contains(remedy) ? message : message + ". " + remedy;
    }
}
