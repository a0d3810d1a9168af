package dev.multipaxos.tools;

import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.tools.Summary.Group;
import dev.multipaxos.tools.Summary.Identity;
import dev.multipaxos.tools.Summary.Listed;
import dev.multipaxos.tools.Summary.Other;
import dev.multipaxos.tools.Summary.Segment;
import dev.multipaxos.tools.Summary.Snapshot;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.stored.PeerStorageRecord;
import dev.multipaxos.wire.stored.SaveRecord;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import tools.jackson.core.JsonGenerator;

/** {@code paxos inspect}. */
@Command(
        name = "inspect",
        description = "Shows the node that owns a storage directory, the files in it, and the latest journal"
                + " state of each group.",
        footer = {"", "Example: ${ROOT-COMMAND-NAME} inspect /var/lib/paxos"})
final class InspectCommand extends DirectoryCommand {

    /** Instantiated by picocli. */
    InspectCommand() {}

    @Override
    int run(PrintWriter out) throws IOException {
        Summary summary = new Summary();
        visit(summary);
        if (output().isJson()) {
            output().json(json -> write(json, summary));
        } else {
            print(out, summary);
        }
        return summary.damage().isEmpty() ? 0 : 1;
    }

    // ---- text output ----

    private void print(PrintWriter out, Summary summary) {
        Identity identity = summary.identity();
        if (identity != null) {
            out.println("node " + identity.node() + ", storage " + Long.toHexString(identity.storageId()));
            BootstrapConfig bootstrapConfig = identity.bootstrapConfig();
            if (bootstrapConfig != null) {
                String kind =
                        bootstrapConfig.group() == BootstrapConfig.CATALOG ? "a PaxosHost, whose catalog is " : "";
                out.println("bootstrapped as " + kind + "group " + bootstrapConfig.group() + ", alpha "
                        + bootstrapConfig.alpha()
                        + ", quorums " + bootstrapConfig.phase1() + " and " + bootstrapConfig.phase2()
                        + (bootstrapConfig.quorumSystem().equals(BootstrapConfig.ZONES) ? " of the zones" : ""));
                bootstrapConfig
                        .members()
                        .forEach(member -> out.println("  member " + member.node() + " at " + member.address()
                                + (member.zone().isEmpty() ? "" : " in zone " + member.zone())));
            }
        }
        Listed listed = summary.listed();
        if (listed != null) {
            out.println(
                    "opened " + listed.bootCount() + " times, durable up to position " + summary.mark() + " at least");
        }
        for (Segment segment : summary.segments()) {
            out.println(segment.file + ": " + segment.bytes + " bytes, from position " + segment.position + ", batch "
                    + segment.firstBatch + ": " + segment.batches + " batches, " + segment.records + " records"
                    + slots(segment.slotFrom, segment.slotTo) + ", up to offset " + segment.end
                    + (segment.tail > 0 ? ", then " + segment.tail + " bytes that were not finished" : ""));
        }
        for (Map.Entry<Integer, Group> entry : summary.groups().entrySet()) {
            Group group = entry.getValue();
            out.println("group " + entry.getKey() + ": promised " + group.promisedRound + "." + group.promisedNode
                    + ", chosen up to slot " + group.chosenUpTo
                    + trimmed(group.trimmedUpTo) + ", " + group.records
                    + " records"
                    + slots(group.slotFrom, group.slotTo));
            for (PeerStorageRecord peerStorageRecord : group.pinned.values()) {
                out.println("  node " + peerStorageRecord.node() + " is pinned to storage "
                        + Long.toHexString(peerStorageRecord.storageId()));
            }
        }
        for (Snapshot snapshot : summary.snapshots()) {
            SaveRecord save = summary.save(snapshot);
            out.println(snapshot.file() + ": group " + snapshot.group() + " up to slot " + snapshot.slot() + ", "
                    + (save == null
                            ? snapshot.bytes() + " bytes"
                            : save.bytes() + " bytes in " + PeerText.oneLine(save.directory())));
        }
        for (Other other : summary.others()) {
            out.println(other.file() + ": " + other.bytes() + " bytes");
        }
        summary.keys()
                .forEach((key, files) -> output().line("key '" + key + "' is needed for " + String.join(", ", files)));
        summary.damage().forEach(damage -> out.println("DAMAGED: " + damage));
    }

    private static String trimmed(long upTo) {
        if (upTo == GroupTrim.GONE) {
            return ", has left this host";
        }
        return upTo > 0 ? ", trimmed up to slot " + upTo : "";
    }

    private static String slots(long from, long to) {
        return to == 0 ? "" : ", slots " + from + " to " + to;
    }

    // ---- JSON output ----

    private void write(JsonGenerator json, Summary summary) {
        json.writeStartObject();
        json.writeStringProperty("directory", directory().toString());
        Identity identity = summary.identity();
        if (identity != null) {
            write(json, identity);
        }
        Listed listed = summary.listed();
        if (listed != null) {
            json.writeNumberProperty("bootCount", listed.bootCount());
            json.writeNumberProperty("durable", summary.mark());
        }
        json.writeArrayPropertyStart("segments");
        for (Segment segment : summary.segments()) {
            write(json, segment);
        }
        json.writeEndArray();
        json.writeArrayPropertyStart("groups");
        for (Map.Entry<Integer, Group> group : summary.groups().entrySet()) {
            write(json, group.getKey(), group.getValue());
        }
        json.writeEndArray();
        json.writeArrayPropertyStart("snapshots");
        for (Snapshot snapshot : summary.snapshots()) {
            json.writeStartObject();
            json.writeStringProperty("file", snapshot.file());
            json.writeNumberProperty("group", snapshot.group());
            json.writeNumberProperty("slot", snapshot.slot());
            json.writeNumberProperty("bytes", snapshot.bytes());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayPropertyStart("otherFiles");
        for (Other other : summary.others()) {
            json.writeStartObject();
            json.writeStringProperty("file", other.file());
            json.writeNumberProperty("bytes", other.bytes());
            json.writeEndObject();
        }
        json.writeEndArray();
        if (!summary.keys().isEmpty()) {
            write(json, summary.keys());
        }
        Damage.write(json, summary.damage());
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, Identity identity) {
        json.writeNumberProperty("node", identity.node());
        json.writeStringProperty("storageId", Long.toHexString(identity.storageId()));
        BootstrapConfig bootstrapConfig = identity.bootstrapConfig();
        if (bootstrapConfig == null) {
            return;
        }
        json.writeObjectPropertyStart("founding");
        json.writeNumberProperty("group", bootstrapConfig.group());
        json.writeNumberProperty("alpha", bootstrapConfig.alpha());
        json.writeNumberProperty("phase1", bootstrapConfig.phase1());
        json.writeNumberProperty("phase2", bootstrapConfig.phase2());
        json.writeArrayPropertyStart("members");
        for (BootstrapConfig.InitialMember member : bootstrapConfig.members()) {
            json.writeStartObject();
            json.writeNumberProperty("node", member.node());
            json.writeStringProperty("address", member.address());
            if (!member.zone().isEmpty()) {
                json.writeStringProperty("zone", member.zone());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, Map<String, List<String>> keys) {
        json.writeArrayPropertyStart("keys");
        for (Map.Entry<String, List<String>> key : keys.entrySet()) {
            json.writeStartObject();
            json.writeStringProperty("id", key.getKey());
            json.writeArrayPropertyStart("files");
            for (String file : key.getValue()) {
                json.writeString(file);
            }
            json.writeEndArray();
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    private static void write(JsonGenerator json, Segment segment) {
        json.writeStartObject();
        json.writeStringProperty("file", segment.file);
        json.writeNumberProperty("bytes", segment.bytes);
        json.writeNumberProperty("position", segment.position);
        json.writeNumberProperty("firstBatch", segment.firstBatch);
        json.writeNumberProperty("batches", segment.batches);
        json.writeNumberProperty("records", segment.records);
        json.writeNumberProperty("slotFrom", segment.slotFrom);
        json.writeNumberProperty("slotTo", segment.slotTo);
        json.writeNumberProperty("end", segment.end);
        json.writeNumberProperty("unfinishedBytes", segment.tail);
        json.writeEndObject();
    }

    private static void write(JsonGenerator json, int id, Group group) {
        json.writeStartObject();
        json.writeNumberProperty("group", id);
        json.writeStringProperty("promised", group.promisedRound + "." + group.promisedNode);
        json.writeNumberProperty("chosenUpTo", group.chosenUpTo);
        json.writeNumberProperty("trimmedUpTo", group.trimmedUpTo);
        json.writeNumberProperty("records", group.records);
        json.writeNumberProperty("slotFrom", group.slotFrom);
        json.writeNumberProperty("slotTo", group.slotTo);
        json.writeArrayPropertyStart("pinned");
        for (PeerStorageRecord peerStorageRecord : group.pinned.values()) {
            json.writeStartObject();
            json.writeNumberProperty("node", peerStorageRecord.node());
            json.writeStringProperty("storageId", Long.toHexString(peerStorageRecord.storageId()));
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }
}
