package peerbench;

/** The JVM flags that give a system access to native code and to the JDK's internals. */
public final class JvmFlags {
    /** Lets a library load native code without a warning. Every measured JVM has this flag. */
    public static final String NATIVE_ACCESS = "--enable-native-access=ALL-UNNAMED";

    /** Lets a library use {@code sun.misc.Unsafe} without a warning. Netty 4.2 uses that class only with this flag. */
    public static final String UNSAFE = "--sun-misc-unsafe-memory-access=allow";

    private JvmFlags() {}

    /** {@return the flag that opens a package of {@code java.base} to reflection} */
    public static String open(String packageName) {
        return "--add-opens=java.base/" + packageName + "=ALL-UNNAMED";
    }
}
