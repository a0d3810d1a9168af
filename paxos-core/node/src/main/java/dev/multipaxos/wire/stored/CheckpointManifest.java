package dev.multipaxos.wire.stored;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.WireException;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The list of a checkpoint's files. In the snapshot's bytes, the manifest takes the place of the application's data. It
 * is followed by the contents of the files, in order, and by {@link #TRAILER}.
 *
 * @param directories all subdirectories, each before its own; empty in format 1, which has only those with files
 * @param isExact whether the manifest has format 2. That of a save has, so that it can name any file
 */
public record CheckpointManifest(List<Item> files, List<String> directories, boolean isExact) {

    /**
     * The last bytes of a checkpoint. A receiver skips the files that it already has, but always fetches these bytes,
     * so that the sender learns that the transfer is complete.
     */
    public static final Bytes TRAILER = Bytes.utf8("PXCE");

    private static final int MAGIC = 0x50584350; // PXCP
    private static final int FIRST_FORMAT = 1;
    private static final int EXACT_FORMAT = 2;
    private static final int FILES_MAX = 1_000_000;
    private static final int HASH_BYTES = 32;

    /**
     * One file.
     *
     * @param name the path within the checkpoint, with {@code /} as the separator
     */
    public record Item(String name, long bytes, Bytes sha256) {}

    /** Creates a manifest of format 1. */
    public CheckpointManifest(List<Item> files) {
        this(files, List.of(), false);
    }

    /** {@return a manifest of format 2} */
    public static CheckpointManifest exact(List<Item> files, List<String> directories) {
        return new CheckpointManifest(files, directories, true);
    }

    /** Writes the manifest, unless {@link #read} would reject it. */
    public void writeTo(OutputStream target) throws IOException {
        checkCount(files.size());
        DataOutputStream out = new DataOutputStream(target);
        out.writeInt(MAGIC);
        out.writeInt(isExact ? EXACT_FORMAT : FIRST_FORMAT);
        out.writeInt(files.size());
        for (Item file : files) {
            out.writeUTF(checkName(file.name(), isExact));
            out.writeLong(file.bytes());
            out.write(file.sha256().toArray());
        }
        if (isExact) {
            out.writeInt(checkCount(directories.size()));
            for (String directory : directories) {
                out.writeUTF(checkName(directory, true));
            }
        }
    }

    /**
     * Reads an untrusted manifest, and no byte after it.
     *
     * @throws IOException if the stream fails or the manifest is invalid
     */
    public static CheckpointManifest read(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        if (in.readInt() != MAGIC) {
            throw HeaderFields.bad(
                    "the snapshot is not a checkpoint: it was written by neither a CheckpointStateMachine nor a"
                            + " DirectoryStateMachine");
        }
        int format = in.readInt();
        boolean isExact = format == EXACT_FORMAT;
        if (format != FIRST_FORMAT && !isExact) {
            throw HeaderFields.bad(
                    "the checkpoint has format " + format + ", but this version reads only formats 1 and 2");
        }
        Map<String, Item> files = new LinkedHashMap<>();
        for (int left = checkCount(in.readInt()); left > 0; left--) {
            String name = checkName(in.readUTF(), isExact);
            long bytes = HeaderFields.notNegative("the size of a file", in.readLong());
            byte[] hash = new byte[HASH_BYTES];
            in.readFully(hash);
            if (files.put(name, new Item(name, bytes, Bytes.wrap(hash))) != null) {
                throw HeaderFields.bad("the checkpoint lists " + name + " twice");
            }
        }
        List<String> directories = new ArrayList<>();
        for (int left = isExact ? checkCount(in.readInt()) : 0; left > 0; left--) {
            directories.add(checkName(in.readUTF(), true));
        }
        return new CheckpointManifest(List.copyOf(files.values()), directories, isExact);
    }

    private static int checkCount(int count) throws WireException {
        if (count < 0 || count > FILES_MAX) {
            throw HeaderFields.bad("a checkpoint has " + count + " files, but the limit is " + FILES_MAX);
        }
        return count;
    }

    /** A name must stay within the directory: in format 1 on every operating system, and in format 2 on this one. */
    private static String checkName(String name, boolean isExact) throws WireException {
        boolean isPortable = !isExact || File.separatorChar != '/';
        for (String part : name.split("/", -1)) {
            if (part.isEmpty()
                    || part.equals(".")
                    || part.equals("..")
                    || part.chars().anyMatch(c -> c == 0 || (isPortable && (c < ' ' || c == '\\' || c == ':')))) {
                throw HeaderFields.bad("a checkpoint has an invalid file name: " + PeerText.oneLine(name));
            }
        }
        return name;
    }

    /** {@return the size of the data after the manifest} */
    public long contentBytes() {
        return files.stream().mapToLong(Item::bytes).sum() + TRAILER.length();
    }
}
