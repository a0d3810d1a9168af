package dev.multipaxos.transport.netty.io;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/**
 * Divides the process's limit on file descriptors. The limit is read from {@code /proc}, because the management beans
 * are an optional module and slow down the start.
 */
public final class DescriptorLimit {
    /** The limit that the JVM sets on macOS. It is assumed on all systems without {@code /proc}. */
    private static final int ASSUMED = 10_240;

    private static final String ROW = "Max open files";

    /** The sockets that clients may occupy. The last quarter is for members, operators, files and the application. */
    public static final int CLIENT_SOCKETS = read() / 4 * 3;

    private DescriptorLimit() {}

    private static int read() {
        // A channel would fail on a thread that is interrupted.
        try (InputStream in = new FileInputStream("/proc/self/limits")) {
            return parse(new String(in.readAllBytes(), StandardCharsets.US_ASCII));
        } catch (IOException e) {
            return ASSUMED;
        }
    }

    /** {@return the soft limit in the text of {@code /proc/self/limits}} */
    static int parse(String limits) {
        int row = limits.indexOf(ROW);
        if (row < 0) {
            return ASSUMED;
        }
        String soft = limits.substring(row + ROW.length()).strip().split(" ", 2)[0];
        try {
            return Integer.parseInt(soft);
        } catch (NumberFormatException e) { // "unlimited", or too large to matter
            return Integer.MAX_VALUE;
        }
    }
}
