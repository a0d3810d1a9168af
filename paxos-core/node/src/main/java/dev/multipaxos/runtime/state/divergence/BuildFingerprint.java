package dev.multipaxos.runtime.state.divergence;

import dev.multipaxos.util.OneLineLog;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * A fingerprint of the code that a member runs. Members that run different code may compute different digests of equal
 * states, even though both are correct. The application version does not reveal this, because a release that changes
 * the digest need not change the version. The fingerprint therefore covers the classes themselves and the Java
 * version. It does not cover configuration.
 *
 * @param id a hash of the classes, the Java version and the application version
 * @param isKnown whether the classes were found; if they were not, equal ids do not prove that two members run the same
 *     code
 */
public record BuildFingerprint(long id, boolean isKnown) {
    private static final OneLineLog LOG = OneLineLog.of(BuildFingerprint.class);

    /** A directory with this many files is assumed to hold more than classes, and is not scanned. */
    private static final int FILES_MAX = 20_000;

    // The end record of a ZIP file (APPNOTE.TXT, 4.3.16). Only the archive's comment may come after this record.
    private static final int END_SIGNATURE = 0x06054b50;
    private static final int END_BYTES = 22;
    private static final int END_BYTES_MAX = END_BYTES + 0xffff;
    private static final int END_LIST_BYTES = 12;
    private static final int END_LIST_AT = 16;

    /** The checksum of each jar or directory, by its path and modification time. */
    private static final Map<Map.Entry<Path, FileTime>, Long> READ = new ConcurrentHashMap<>();

    /**
     * Computes the fingerprint of this process. The central directory of each jar is read once per process.
     *
     * @param machine the class of the state machine
     * @param version the version that the application declares
     */
    public static BuildFingerprint of(Class<?> machine, int version) {
        String java = System.getProperty("java.runtime.version", "") + System.getProperty("java.vm.version", "");
        long id = crc(java + version);
        try {
            for (Path path : paths(machine)) {
                Map.Entry<Path, FileTime> place = Map.entry(path, Files.getLastModifiedTime(path));
                Long sum = READ.get(place);
                if (sum == null) {
                    sum = Files.isDirectory(path) ? ofDirectory(path) : ofJar(path);
                    READ.put(place, sum);
                }
                id += sum;
            }
            return new BuildFingerprint(id, true);
        } catch (IOException | RuntimeException | URISyntaxException e) {
            LOG.info(
                    "cannot determine which classes this process runs, so this member will not stop"
                            + " if only the digest of its state differs from that of other members: {}",
                    e.toString());
            return new BuildFingerprint(crc(java + version), false);
        }
    }

    /**
     * Returns the class path, any other locations that the class loaders search (for example in an application server),
     * and the location of the state machine's class.
     */
    private static Set<Path> paths(Class<?> machine) throws IOException, URISyntaxException {
        Set<Path> paths = new LinkedHashSet<>();
        for (String property : List.of("java.class.path", "jdk.module.path")) {
            for (String element : System.getProperty(property, "").split(File.pathSeparator, -1)) {
                add(paths, Path.of(element));
            }
        }
        for (ClassLoader loader = machine.getClassLoader(); loader != null; loader = loader.getParent()) {
            if (loader instanceof URLClassLoader known) {
                for (URL url : known.getURLs()) {
                    if (url.getProtocol().equals("file")) {
                        add(paths, Path.of(url.toURI()));
                    }
                }
            }
        }
        // A nested jar has a URL such as jar:file:/app.jar!/lib/inner.jar. The outer jar's checksums cover the nested
        // jar.
        String origin =
                machine.getProtectionDomain().getCodeSource().getLocation().toString();
        Path home = Path.of(URI.create("file:" + origin.split("!", 2)[0].replaceFirst("^([a-z]+:)+", "")));
        paths.add(home.toRealPath());
        return paths;
    }

    private static void add(Set<Path> paths, Path path) throws IOException {
        if (!path.toString().isEmpty() && Files.exists(path)) {
            paths.add(path.toRealPath());
        }
    }

    /**
     * Hashes a jar's central directory, which lists the entries with their checksums. The jar's end record gives the
     * position of the central directory.
     */
    private static long ofJar(Path jar) throws IOException {
        try (FileChannel file = FileChannel.open(jar)) {
            ByteBuffer end = read(file, Math.max(0, file.size() - END_BYTES_MAX), END_BYTES_MAX);
            for (int at = end.limit() - END_BYTES; at >= 0; at--) {
                if (end.getInt(at) == END_SIGNATURE) {
                    CRC32 list = new CRC32();
                    list.update(
                            read(file, end.getInt(at + END_LIST_AT) & 0xffffffffL, end.getInt(at + END_LIST_BYTES)));
                    return list.getValue();
                }
            }
        }
        return 0; // not a jar; Java ignores it too
    }

    private static ByteBuffer read(FileChannel file, long position, int bytesMax) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(bytesMax, file.size() - position))
                .order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.hasRemaining()) {
            if (file.read(bytes, position + bytes.position()) < 0) {
                throw new EOFException("unexpected end of file");
            }
        }
        return bytes.flip();
    }

    private static long ofDirectory(Path directory) throws IOException {
        List<Path> files;
        try (Stream<Path> walk = Files.walk(directory)) {
            files = walk.limit(FILES_MAX).toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        if (files.size() == FILES_MAX) {
            throw new IOException(directory + " is on the class path, and has too many files to scan");
        }
        long sum = 0;
        for (Path file : files) {
            if (file.toString().endsWith(".class")) {
                CRC32 content = new CRC32();
                content.update(Files.readAllBytes(file));
                sum += (crc(directory.relativize(file).toString()) << 32) ^ content.getValue();
            }
        }
        return sum;
    }

    private static long crc(String text) {
        CRC32 crc = new CRC32();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return crc.getValue();
    }
}
