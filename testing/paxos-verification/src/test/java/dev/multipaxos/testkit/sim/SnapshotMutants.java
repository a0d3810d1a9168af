package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Mutant.core;
import static dev.multipaxos.testkit.sim.Mutant.runtime;
import static dev.multipaxos.testkit.sim.Mutant.storage;

import java.util.List;

/** Bugs in snapshots and in journal truncation. */
final class SnapshotMutants {

    private SnapshotMutants() {}

    /** Bugs in writing and restoring a snapshot. */
    static List<Mutant> taking() {
        return List.of(
                storage(
                        "journal/ReplayStart",
                        "RESTART_SKIPS_LATER_SLOT",
                        "a restart skips a segment with slots that the state does not cover",
                        "if (!isRestated || group.getValue().slotTo() > visitor.coveredUpTo(group.getKey())) {",
                        "if (!isRestated) {"),
                runtime(
                        "replication/snapshot/Snapshots",
                        "TRIM_BEFORE_SNAPSHOT",
                        "the log is truncated before the snapshot is durable",
                        "        apply.capture(job::write, repair.isRunning() ? -1 : availableSlot());",
                        "        trim.installed(apply.executedUpTo());\n        trim.trim();\n"
                                + "        apply.capture(job::write, repair.isRunning() ? -1 : availableSlot());"),
                runtime(
                        "state/session/Sessions",
                        "SESSIONS_NOT_IN_SNAPSHOT",
                        "a snapshot lacks the sessions",
                        ".forEach(session -> sessions.add(",
                        ".limit(0).forEach(session -> sessions.add("),
                runtime(
                        "state/session/Sessions",
                        "ANSWERS_NOT_RESTORED",
                        "sessions that are restored from a snapshot lack the results that they kept for retried"
                                + " commands",
                        "            session.put(before, result.result());\n",
                        ""),
                runtime(
                        "state/session/Sessions",
                        "SESSIONS_RESTORED_BACKWARDS",
                        "a restored session table has its least-recently-used order reversed",
                        "read.values().forEach(byLastUse::add);",
                        "List<Session> backwards = new ArrayList<>(read.values());"
                                + " java.util.Collections.reverse(backwards); backwards.forEach(byLastUse::add);"),
                runtime(
                        "state/session/Sessions",
                        "RESTORED_ANSWERS_NOT_COUNTED",
                        "results that are restored from a snapshot do not count towards the sessions' size limit",
                        "        logTimeMillis = header.logTimeMillis();\n        countResultBytes();",
                        "        logTimeMillis = header.logTimeMillis();"),
                runtime(
                                "state/session/Sessions",
                                "LOG_TIME_NOT_RESTORED",
                                "log time is not restored from a snapshot",
                                "byLastUse::add);\n        logTimeMillis = header.logTimeMillis();",
                                "byLastUse::add);")
                        .foundBy("runtime.state.session.SessionTableTest.a_restored_table_behaves_like_the_original"),
                runtime(
                                "state/execution/Applier",
                                "SNAPSHOT_OF_A_LATER_SLOT",
                                "a snapshot is labelled with a slot that is one too high",
                                "captured = snapshots.execution().capture(executed);",
                                "captured = snapshots.execution().capture(executed + 1);")
                        .foundBy(
                                "runtime.ApplierTest.execution_continues_while_a_snapshot_is_written_and_a_full_disk_fails_only_that_snapshot"),
                runtime(
                                "state/execution/SnapshotRestorer",
                                "SNAPSHOT_NOT_VERIFIED",
                                "the state machine restores a snapshot whose integrity has not been verified",
                                "if (!(store instanceof DirectoryStore directories && directories.isReceived(id)))",
                                "if (false)")
                        .foundBy(
                                "runtime.ApplierTest.a_corrupt_snapshot_is_not_restored_and_leaves_the_state_unchanged"),
                storage(
                                "format/SnapshotLayout",
                                "CHUNK_CRC_NOT_CHECKED",
                                "the checksums of snapshot chunks are not checked",
                                "&& chunk.getInt(stored) == crc(number, chunk, stored);",
                                "&& chunk.getInt(stored) != crc(number, chunk, stored) + 1;")
                        .foundBy("storage.format.SnapshotRotTest.a_flipped_bit_at_any_offset_is_detected"),
                storage(
                                "snapshot/SnapshotWriter",
                                "SNAPSHOT_NOT_FORCED",
                                "a snapshot file is renamed before its contents are durable",
                                "            file.sync(true);\n            file.close();",
                                "            file.close();")
                        .foundBy("storage.SnapshotCrashTest.replacing_small_snapshots_is_crash_safe"),
                storage(
                                "snapshot/FileSnapshots",
                                "SNAPSHOT_NAME_NOT_SYNCED",
                                "a snapshot is committed before its file name is durable",
                                "            disk.syncDirectory();\n        } catch (IOException e) {\n            delete(name);",
                                "            disk.list();\n        } catch (IOException e) {\n            delete(name);")
                        .foundBy("storage.SnapshotCrashTest.replacing_small_snapshots_is_crash_safe"));
    }

    /** Bugs that lose state when the journal is truncated. */
    static List<Mutant> trimming() {
        return List.of(
                runtime(
                                "replication/journal/JournalWriter",
                                "PROMISE_NOT_RESTATED",
                                "journal truncation loses the promised ballot",
                                "            restate(journalMetadata.promise());\n",
                                "")
                        .foundBy("runtime.replication.journal.JournalWriterTest"
                                + ".journal_metadata_is_appended_again_so_that_it_survives_a_trim"),
                runtime(
                                "replication/journal/JournalWriter",
                                "INSTALL_NOT_RESTATED",
                                "journal truncation loses the record of an installed snapshot",
                                "            restate(journalMetadata.snapshot());\n",
                                "")
                        .foundBy("runtime.replication.journal.JournalWriterTest"
                                + ".journal_metadata_is_appended_again_so_that_it_survives_a_trim"),
                runtime(
                                "replication/journal/JournalWriter",
                                "MARK_NOT_RESTATED",
                                "journal truncation loses the record of the chosen prefix",
                                "mark(prefix, journalMetadata.responses(), journalMetadata.promised());",
                                "")
                        .foundBy("runtime.replication.journal.JournalWriterTest"
                                + ".journal_metadata_is_appended_again_so_that_it_survives_a_trim"),
                runtime(
                                "replication/journal/JournalWriter",
                                "PINS_NOT_RESTATED",
                                "journal truncation loses the peers' storage ids and the record that this node"
                                        + " may vote",
                                "for (RuntimeRecord record : journalMetadata.notes()) {",
                                "for (RuntimeRecord record : List.<RuntimeRecord>of()) {")
                        .foundBy("runtime.replication.journal.JournalWriterTest"
                                + ".journal_metadata_is_appended_again_so_that_it_survives_a_trim"),
                runtime(
                                "replication/journal/JournalWriter",
                                "RESTATED_WHERE_IT_GOES",
                                "the promise and other metadata are copied before a journal truncation, but the"
                                        + " truncation can delete the copies too",
                                "restatedFrom = storage.durablePosition();",
                                "restatedFrom = 0;")
                        .foundBy("runtime.replication.journal.JournalWriterTest"
                                + ".journal_metadata_is_appended_again_so_that_it_survives_a_trim"),
                runtime(
                                "replication/snapshot/JournalTrim",
                                "TRIM_UNDER_A_TRANSFER",
                                "journal truncation deletes the slots that the receiver of a snapshot will"
                                        + " need next",
                                "lowestNeeded.applyAsLong(held(hold))",
                                "Long.MAX_VALUE")
                        .pendingAs("the receiver then gets another snapshot, and no check counts the transfers"),
                storage(
                                "journal/Trimmer",
                                "TRIM_NOT_IN_THE_MANIFEST",
                                "segments are deleted while the manifest still lists them",
                                "        directory.replaceManifest(now.without(count, start, points, durable));\n",
                                "")
                        .foundBy("storage.TrimTest.a_failed_manifest_write_fails_the_storage_and_deletes_no_segment"));
    }

    /** Bugs in installing a snapshot from another member. */
    static List<Mutant> installing() {
        return List.of(
                core(
                                "Replay",
                                "SNAPSHOT_TAKES_PROMISE",
                                "installing a snapshot resets the promised ballot",
                                "snapshotCovered = Math.max(snapshotCovered, snapshot.slot());",
                                "snapshotCovered = Math.max(snapshotCovered, snapshot.slot());\n"
                                        + "            promised = Ballot.ZERO;")
                        .foundBy("core.ReplayTest.an_installed_snapshot_does_not_change_the_promised_ballot"),
                core(
                                "Replay",
                                "VOTE_BELOW_AN_INSTALL_EXECUTED",
                                "a node loses an installed snapshot and then executes its own stale votes for the"
                                        + " snapshot's slots",
                                "            forgetVotesUpTo(snapshot.slot());\n",
                                "")
                        .foundBy(
                                "core.ReplayTest.a_stale_vote_is_not_executed_when_the_snapshot_that_superseded_it_is_lost"),
                core(
                                "Replica",
                                "LEADS_ON_OVER_AN_INSTALL",
                                "a leader keeps leading after it installs a snapshot that covers one of its pending"
                                        + " proposals",
                                "if (proposer.hasProposedUpTo(upTo)) {",
                                "if (upTo < 0) {")
                        .foundBy(
                                "core.InstalledTest.a_leader_steps_down_and_abandons_its_ballot_if_a_snapshot_covers_a_pending_proposal"),
                core(
                                "Learner",
                                "INSTALL_NOT_RECORDED",
                                "the installation of a snapshot is not recorded in the journal",
                                "effects.append(new Record.Installed(slot));",
                                "")
                        .foundBy("core.InstalledTest.a_follower_continues_after_the_last_slot_of_the_snapshot"),
                core(
                                "ReplicatedLog",
                                "INSTALL_DROPS_VOTES_ABOVE",
                                "installing a snapshot drops the votes for later slots",
                                "held <= Math.min(slot, top); held++) {",
                                "held <= (slot > base + 1 ? top : Math.min(slot, top)); held++) {")
                        .foundBy(
                                "core.InstalledTest.votes_after_the_snapshot_are_kept_and_chosen_slots_that_follow_it_are_executed"),
                runtime(
                                "state/execution/Applier",
                                "INSTALLED_TOLD_TOO_LATE",
                                "the event loop sees the last executed slot jump ahead before it learns that a"
                                        + " snapshot was installed",
                                "mailbox.add(new Installed(restored)); // before the slot is published: see EventLoop.deliverEvents",
                                "run(() -> mailbox.add(new Installed(restored))); flush();")
                        .foundBy(
                                "runtime.ApplierTest.the_loop_is_notified_of_an_installed_snapshot_before_it_sees_the_new_executed_slot"),
                runtime(
                                "state/execution/Applier",
                                "SKIPPED_AND_NOT_EXECUTED",
                                "a call is reported as not executed, although an installed snapshot may include its"
                                        + " command",
                                "        completionSink.skipped(); // before any command after the snapshot is executed\n",
                                "")
                        .foundBy(
                                "runtime.ApplierTest.a_pending_call_is_marked_as_possibly_executed_when_a_snapshot_skips_slots"),
                runtime(
                                "state/execution/Applier",
                                "INSTALL_BELOW_SLOT_OUT",
                                "the state machine restores a snapshot that is older than its current state",
                                "if (id.slot() <= executed && !isKept) {",
                                "if (id.slot() <= 0) {")
                        .foundBy(
                                "runtime.ApplierTest.a_snapshot_that_is_not_ahead_of_the_executed_slot_is_not_restored"),
                runtime(
                                "replication/snapshot/SnapshotReceiver",
                                "ANOTHER_SNAPSHOT_RECEIVED",
                                "a received snapshot is kept although its checksum differs from the offered one",
                                "if (!now.hasValidChecksum()) {",
                                "if (!now.isComplete()) {")
                        .foundBy(
                                "runtime.replication.snapshot.SnapshotTransferTest.a_snapshot_that_fails_its_checksum_is_dropped_and_not_fetched_again"),
                runtime(
                                "replication/snapshot/IncomingSnapshot",
                                "PARTS_OF_TWO_SNAPSHOTS",
                                "parts of different snapshots are combined",
                                "if (sender != from || !part.id().equals(name) ||",
                                "if (sender != from ||")
                        .foundBy(
                                "runtime.replication.snapshot.SnapshotTransferTest.parts_with_the_wrong_sender_offset_or_snapshot_are_ignored"));
    }
}
