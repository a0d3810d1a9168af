package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.driver;
import static dev.multipaxos.testkit.sim.Mutant.storage;
import static dev.multipaxos.testkit.sim.Mutant.wire;

import java.util.List;

/**
 * Bugs outside the core protocol. They are in the codecs, in the storage layer, and in the gate (the component that
 * holds back messages until their journal records are durable).
 */
final class OuterMutants {

    private OuterMutants() {}

    /** Bugs that send a message before the corresponding journal record is durable. */
    static List<Mutant> gate() {
        String binding = "message instanceof Message.Binding && waits";
        return List.of(
                driver(
                        "Driver",
                        "GATE_LETS_PROMISES_THROUGH",
                        "a promise is sent before it is durable",
                        binding,
                        binding + " && !(message instanceof Message.Promise)"),
                driver(
                        "Driver",
                        "GATE_LETS_PREPARES_THROUGH",
                        "a prepare is sent before its ballot is durable",
                        binding,
                        binding + " && !(message instanceof Message.Prepare)"),
                driver(
                        "Driver",
                        "GATE_LETS_OWN_VOTES_THROUGH",
                        "a node's messages to itself are delivered before their records are durable",
                        binding,
                        binding + " && to != self"),
                driver(
                        "Driver",
                        "GATE_OPENS_ONE_RECORD_EARLY",
                        "a message is sent one journal record too early, before its own record is durable",
                        "parked.getFirst().ticket() <= durable",
                        "parked.getFirst().ticket() <= durable + 1"));
    }

    /** Bugs that cause a decoded message or record to differ from the original that was encoded. */
    static List<Mutant> codecs() {
        return List.of(
                wire(
                        "Values",
                        "BALLOT_WITHOUT_NODE",
                        "a ballot loses its node id when it is decoded",
                        "return round == 0 ? Ballot.ZERO : new Ballot(round, node);",
                        "return round == 0 ? Ballot.ZERO : new Ballot(round, 1);"),
                wire(
                        "Values",
                        "BALLOT_ROUND_CUT",
                        "only three bits of a ballot's round are decoded",
                        "case BALLOT_ROUND -> round = in.readInt64();",
                        "case BALLOT_ROUND -> round = in.readInt64() & 7;"),
                wire(
                        "peer/MessageWriter",
                        "CHOICE_TOLD_AS_VOTE",
                        "the encoding of a promise loses the flag that marks a value as chosen",
                        ".setChosen(entry.chosen())",
                        ".setChosen(false)"),
                wire(
                        "peer/MessageWriter",
                        "COVERED_RANGE_DROPPED",
                        "a part of a split promise is encoded without the end of its slot range",
                        ".setCoveredTo(promise.coveredTo())",
                        ".setCoveredTo(Long.MAX_VALUE)"),
                wire(
                        "peer/MessageWriter",
                        "READ_ROUND_DROPPED",
                        "a heartbeat is encoded without the round number that is used to confirm reads",
                        "heartbeat.readRound()",
                        "Math.min(1, heartbeat.readRound())"));
    }

    /** Bugs that violate the guarantees of the journal. */
    static List<Mutant> journal() {
        return List.of(
                storage(
                        "journal/Journal",
                        "BATCH_NOT_FORCED",
                        "a batch of journal records is reported as durable without an fsync",
                        "        file.sync(false);\n        number++;",
                        "        number++;"),
                storage(
                        "journal/Journal",
                        "FORCE_RETRIED",
                        "a failed fsync is retried, and the result of the retry is trusted",
                        "        file.sync(false);\n        number++;",
                        "        try {\n            file.sync(false);\n        } catch (IOException e) {\n"
                                + "            file.sync(false);\n        }\n        number++;"),
                storage(
                                "journal/JournalRecovery",
                                "TAIL_READ_THROUGH_THE_CACHE",
                                "recovery trusts journal records that are in the page cache but may never have reached"
                                        + " the disk",
                                "segment.openPastCache(disk)",
                                "disk.open(segment.name, false)")
                        .foundBy("storage.PowerLossTest.data_that_exists_only_in_the_page_cache_is_not_recovered"),
                storage(
                                "format/SegmentHeader",
                                "SEGMENT_HEADER_NOT_FORCED",
                                "the manifest lists a segment before its header is durable",
                                "        Writes.all(file, pages, pages.position());\n        file.sync(false);",
                                "        Writes.all(file, pages, pages.position());")
                        .foundBy(
                                "storage.directory.CrashEnumerationTest.recovers_from_a_crash_during_rotation_into_a_segment_that_is_created_on_demand"),
                storage(
                        "io/Writes",
                        "SHORT_WRITE_TAKEN_FOR_WHOLE",
                        "when a write call writes only some of its bytes, the rest is never written",
                        "left -= count;",
                        "left = 0;"),
                storage(
                        "journal/JournalRecovery",
                        "TORN_TAIL_REFUSED",
                        "recovery treats a partly written record at the end of the journal as corruption instead of"
                                + " removing it",
                        "LOG.info(\"{}: truncated {} bytes at {}: an unfinished write\", scan.path(), dataEnd - end, end);",
                        """
                        if (dataEnd != end) {
                                        throw StorageErrors.damaged(scan.path(), end, "the record is not what was written", null);
                                    }\
                        """),
                storage(
                        "format/SegmentScan",
                        "CRC_NOT_CHECKED",
                        "a record is accepted regardless of its checksum",
                        "if (expected != crc()) {",
                        "if (expected == crc() + 1) {"),
                storage(
                        "journal/Journal",
                        "SEGMENT_NOT_NAMED",
                        "a new segment is not added to the manifest",
                        "directory.replaceManifest(directory.manifest().with(spare.segment(), durable));",
                        ""),
                storage(
                        "directory/SegmentPreallocator",
                        "SPARE_USED_TWICE",
                        "a preallocated segment is used twice",
                        "return ready.remove();",
                        "return spare;"),
                storage(
                        "io/RedundantFile",
                        "RENAME_NOT_SYNCED",
                        "the directory is not synced when the manifest is replaced",
                        "        disk.rename(temporary, name);\n        disk.syncDirectory();",
                        "        disk.rename(temporary, name);"),
                storage(
                        "io/RedundantFile",
                        "MANIFEST_NOT_FORCED",
                        "the manifest is replaced by one that is not durable yet",
                        "            file.sync(true);\n",
                        ""),
                storage(
                        "io/RedundantFile",
                        "MANIFEST_REPLACED_IN_PLACE",
                        "the manifest is rewritten in place instead of being replaced atomically",
                        "String temporary = name + TEMPORARY;",
                        "String temporary = name;"),
                storage(
                        "format/GroupIndex",
                        "INDEX_FORGETS_SLOTS",
                        "the journal's index lists only the first slot in each block of a segment",
                        "slotTo[count - 1] = Math.max(slotTo[count - 1], to);",
                        ""));
    }

    /** Bugs that leave corruption undetected. */
    static List<Mutant> damage() {
        return List.of(storage(
                "journal/JournalRecovery",
                "ROT_CUT_SILENTLY",
                "corruption in the durable part of the journal is skipped without being reported",
                "corruptRange.reportTo(visitor, marks);",
                ""));
    }
}
