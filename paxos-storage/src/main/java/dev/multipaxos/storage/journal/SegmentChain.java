package dev.multipaxos.storage.journal;

import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.JournalBounds;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.io.StorageErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the headers of the listed segments at startup, and checks that the segments form one journal. */
final class SegmentChain {
    private SegmentChain() {}

    /** {@return the segments, in order} A segment without a header gets a substitute if the manifest covers it. */
    static List<Segment> read(StorageDirectory directory) throws IOException {
        Manifest manifest = directory.manifest();
        JournalBounds bounds = manifest.bounds();
        List<Segment> segments = new ArrayList<>();
        SegmentHeader before = null;
        int last = manifest.segments().size() - 1;
        for (int i = 0; i <= last; i++) {
            long id = manifest.segments().get(i);
            String path = directory.disk().describe(Segment.name(id));
            SegmentHeader header;
            long size;
            try (DiskFile file = Segment.open(directory.disk(), Segment.name(id))) {
                header = SegmentHeader.read(file, path);
                size = file.size();
            }
            if ((header == null || header.isWaiting()) && bounds != null && manifest.covers(i)) {
                long end = i < last ? bounds.starts().get(i + 1) : manifest.durable();
                header = SegmentHeader.substitute(
                        directory.owner(), id, before, bounds.starts().get(i), end);
            } else if (header == null) {
                throw StorageErrors.damaged(path, "both copies of the header are damaged");
            } else if (!header.belongsTo(directory.owner(), id)) {
                throw StorageErrors.damaged(
                        path,
                        "the file was replaced: its header specifies segment " + Long.toHexString(header.segment())
                                + " of node " + header.node() + ", storage " + Long.toHexString(header.storageId()));
            } else if (!directory.isSalvaged() && !follows(before, header, manifest.start())) {
                throw StorageErrors.damaged(path, "it does not follow the segment before it");
            } else if (!directory.isSalvaged() && i == last && size < header.bytes() && !manifest.isFinal()) {
                // This is no torn write, because the file's size was durable before the manifest listed the file.
                throw StorageErrors.damaged(path, size, "the file ends here", null);
            }
            segments.add(new Segment(header));
            before = header;
        }
        return segments;
    }

    /**
     * Checks the link to the previous segment. If the journal has been trimmed, the first segment must begin where the
     * trimmed part ends.
     */
    private static boolean follows(@Nullable SegmentHeader before, SegmentHeader header, long start) {
        if (before != null) {
            return header.previousSegment() == before.segment()
                    && header.logicalStart() == new Segment(before).position(header.previousEnd());
        }
        boolean first =
                header.previousSegment() == 0 || header.previousEnd() == SegmentHeader.BYTES; // No record precedes it.
        return header.logicalStart() == start && (start > 0 ? header.previousSegment() != 0 : first);
    }
}
