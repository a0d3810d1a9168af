package dev.multipaxos.util;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The text of a {@code host:port} address, split at its last colon. The parts are not validated, because each transport
 * has its own rules for hosts.
 */
public record AddressParts(String host, String port) {
    public static final int PORT_MAX = 65_535;

    private static final Pattern LOOPBACK = Pattern.compile(
            "localhost|127(\\.(25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])){3}|::1|\\[(::1|0:0:0:0:0:0:0:1)]",
            Pattern.CASE_INSENSITIVE);

    /** {@return the parts; null if the text has no colon} */
    public static @Nullable AddressParts split(String text) {
        int colon = text.lastIndexOf(':');
        return colon < 0 ? null : new AddressParts(text.substring(0, colon), text.substring(colon + 1));
    }

    /**
     * {@return whether the host of an address is written as {@code localhost}, {@code 127.x.x.x} or {@code ::1}} Names
     * are not resolved.
     */
    public static boolean isLoopback(String address) {
        AddressParts parts = split(address.strip());
        return parts != null && LOOPBACK.matcher(parts.host).matches();
    }

    /** {@return the port, which may exceed {@link #PORT_MAX}; -1 unless it consists of one to five digits} */
    public int portNumber() {
        return port.matches("[0-9]{1,5}") ? Integer.parseInt(port) : -1;
    }

    /** {@return whether a character is an unusual space or a format character, such as the byte-order mark} */
    public static boolean isInvisible(int character) {
        return Character.getType(character) == Character.FORMAT
                || (Character.isSpaceChar(character) && character != ' ');
    }
}
