package dev.multipaxos.runtime;

import dev.multipaxos.NodeListener;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.ClientService;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.copies.Copies;
import dev.multipaxos.runtime.execution.AgreedLevels;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.FoundingWait;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.peer.Raising;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The collaborators of the event loop. */
record LoopParts(
        Driver driver,
        Mailbox<Inbox> mailbox,
        JournalJob storage,
        Applier apply,
        CommandCheck check,
        LogReader reader,
        Outbox outbox,
        Handshake handshake,
        AddressBook addresses,
        Supplier<Set<Integer>> connected,
        IntToLongFunction announcedStorage,
        FoundingWait founding,
        Batcher batcher,
        Forwarder forwarder,
        PendingProposals proposals,
        PendingReads reads,
        ClientService clients,
        Snapshots snapshots,
        TransferJob transfers,
        Copies copies,
        AgreedLevels levels,
        Raising raising,
        NodeListener listener,
        Meters meters,
        Hosting.@Nullable Host host) {

    Replica replica() {
        return driver.replica();
    }

    Leadership.Parts forLeadership() {
        return new Leadership.Parts(
                replica(),
                batcher,
                forwarder,
                proposals,
                reads,
                clients,
                raising,
                listener,
                meters,
                new HandOvers.Parts(replica(), driver, outbox, handshake, addresses, connected));
    }

    Intake.Parts forAdmission() {
        return new Intake.Parts(
                replica(),
                driver,
                storage,
                apply,
                batcher,
                proposals,
                clients,
                snapshots,
                listener,
                host,
                new FullDisks.Parts(outbox, handshake, connected));
    }

    Preference.Parts forPriority() {
        return new Preference.Parts(replica(), addresses);
    }

    LevelWatch.Parts forLevelMonitor() {
        return new LevelWatch.Parts(driver, storage, handshake, batcher, levels, raising, listener);
    }

    MemberChanges.Parts forMemberChanges() {
        return new MemberChanges.Parts(
                replica(), driver, storage, outbox, handshake, addresses, connected, announcedStorage, clients, levels);
    }

    MembersWatch.Parts forMembershipMonitor() {
        return new MembersWatch.Parts(replica(), storage, handshake, addresses, connected, levels, raising, listener);
    }

    Silence.Parts forIsolation() {
        return new Silence.Parts(addresses, connected);
    }
}
