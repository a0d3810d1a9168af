package dev.multipaxos.storage.directory;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.SpareSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code CLOSED}, with copies of the identity and the manifest. An orderly stop writes it, and the next start
 * deletes it. In between, neither original changes, so a copy can replace an original that is lost or stale.
 */
record ClosedFile(IdentityFile identity, Manifest manifest) {
    static final String FILE = "CLOSED";

    private static final long MAGIC = 0x45534F4C4358504DL; // "MPXCLOSE" in the file

    void write(Disk disk, SpareSpace reserve) throws IOException {
        ByteBuffer first = identity.encode();
        ByteBuffer second = manifest.encode();
        ByteBuffer payload =
                ByteBuffer.allocate(8 + first.remaining() + second.remaining()).order(ByteOrder.LITTLE_ENDIAN);
        payload.putInt(identity.format()).putInt(Manifest.FORMAT).put(first).put(second);
        file(disk).write(payload.flip(), reserve);
    }

    /**
     * {@return the copies; null if there are none, or if they are not known to be current} An earlier version leaves
     * the file in place, but advances the manifest. A directory without segments was emptied on purpose.
     */
    static @Nullable ClosedFile read(Disk disk) throws IOException {
        List<String> names = disk.list();
        RedundantFile.Content content = names.contains(FILE) && names.stream().anyMatch(Segment::isName)
                ? file(disk).readUnlessLost()
                : null;
        if (content == null) {
            return null;
        }
        ByteBuffer payload = content.payload();
        int identityFormat = payload.getInt();
        int manifestFormat = payload.getInt();
        ClosedFile copies = new ClosedFile(
                IdentityFile.decode(new RedundantFile.Content(content.path(), payload, true, identityFormat)),
                Manifest.decode(new RedundantFile.Content(content.path(), payload, true, manifestFormat)));
        return copies.orOriginals(disk);
    }

    private @Nullable ClosedFile orOriginals(Disk disk) throws IOException {
        RedundantFile.Content listed = StorageDirectory.manifestFile(disk).readUnlessLost();
        RedundantFile.Content owner =
                StorageDirectory.identityFile(disk, IdentityFile.FORMAT).readUnlessLost();
        Manifest found = listed == null ? null : Manifest.decode(listed);
        IdentityFile original = owner == null ? null : IdentityFile.decode(owner);
        if ((original != null && original.storageId() != identity.storageId())
                || (found != null
                        && (found.storageId() != identity.storageId() || found.sequence() > manifest.sequence()))) {
            return null;
        }
        // Only the manifest shows that no earlier version has changed the identity since.
        return found == null && original != null ? new ClosedFile(original, manifest) : this;
    }

    private static RedundantFile file(Disk disk) {
        return new RedundantFile(disk, FILE, MAGIC, 1);
    }
}
