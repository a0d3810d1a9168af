package dev.multipaxos.util;

import java.nio.file.FileSystems;
import java.nio.file.Path;

/** Reads the names of files that earlier versions wrote with the digits of the default locale. */
public final class FileNames {
    private static final char UNDECODABLE = 0xFFFD;

    private FileNames() {}

    /**
     * {@return a file's name, decoded as UTF-8 if it is valid UTF-8} {@link Path#toString} uses the charset of the
     * process's locale instead, which may be ASCII. Such a process cannot turn the result into a path again.
     */
    public static String of(Path file) {
        String name = String.valueOf(file.getFileName());
        if (isAscii(name) || !file.getFileSystem().equals(FileSystems.getDefault())) {
            return name;
        }
        String path = file.toUri().getPath(); // A URI keeps the bytes of the name. That of a directory ends with '/'.
        int end = path.endsWith("/") ? path.length() - 1 : path.length();
        String decoded = path.substring(path.lastIndexOf('/', end - 1) + 1, end);
        return decoded.indexOf(UNDECODABLE) < 0 ? decoded : name;
    }

    public static boolean isAscii(String name) {
        return name.chars().allMatch(unit -> unit < 0x80);
    }

    /** {@return the name with the decimal digits of all scripts replaced by ASCII digits} */
    public static String withAsciiDigits(String name) {
        char[] units = name.toCharArray();
        for (int i = 0; i < units.length; i++) {
            if (Character.isDigit(units[i])) {
                units[i] = Character.forDigit(Character.digit(units[i], 10), 10);
            }
        }
        return new String(units);
    }
}
