package dev.multipaxos.runtime.group;

import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.cluster.startup.ProtocolNumbers;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.BootstrapBarrier;
import dev.multipaxos.runtime.replication.peer.Feature;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.FlowControl;
import dev.multipaxos.runtime.replication.peer.Handshake;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.replication.peer.PeerGate;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.peer.ControlMessage;

/** Wires the admission of peers, the messages to them, and the agreement on feature levels. */
final class PeerAssembly {
    final PeerNetwork network;
    final FlowControl flow;
    final BootstrapBarrier bootstrapBarrier;
    final FeatureLevelUpgrade featureLevelUpgrade;

    PeerAssembly(GroupContext context, StartupInfo start, RecoveredState recovered, JournalWriter journal) {
        GroupConfig<?, ?> settings = context.settings();
        Handshake handshake = handshake(context, recovered);
        AddressBook addresses = addresses(context, start, recovered);
        Outbox outbox = new Outbox(
                settings.transport(),
                context.identity(),
                journal,
                handshake::isLagging,
                context.environment().links(settings.timing(), context.clock()));
        network = new PeerNetwork(handshake, new PeerGate(handshake, journal, context.mailbox()), addresses, outbox);
        flow = new FlowControl(outbox, settings.timing(), settings.limits().ring());
        bootstrapBarrier = new BootstrapBarrier(
                context.identity(),
                member -> outbox.send(member, new ControlMessage.PinRequest()),
                recovered.confirmed(),
                context.heartbeatNanos(),
                context.time().nanoTime());
        featureLevelUpgrade = featureLevelUpgrade(context, network);
    }

    private static Handshake handshake(GroupContext context, RecoveredState recovered) {
        Execution<?, ?> execution = context.execution();
        Handshake handshake =
                new Handshake(context.identity(), execution.members().now(), execution.identity()::instanceId);
        recovered.journalMetadata().pinned().forEach(handshake::pinned);
        handshake.require(context.levels());
        FeatureLevels votedFor =
                FeatureLevelUpgrade.raisedBy(recovered.durable().entries());
        // If this node has voted for a value that raises the feature levels, that value may still be chosen. Peers must
        // therefore already support the raised levels.
        if (votedFor != null) {
            handshake.require(votedFor);
        }
        return handshake;
    }

    /**
     * Builds the address book. If a member has announced an address, that address is used. Otherwise an address that
     * this node learned when it joined takes precedence over the address in the bootstrap configuration.
     */
    private static AddressBook addresses(GroupContext context, StartupInfo start, RecoveredState recovered) {
        NodeIdentity identity = context.identity();
        AddressBook book = new AddressBook(
                identity.contact(),
                context.settings().transport(),
                context.execution().members().now());
        book.learnAll(recovered.journalMetadata().contacts());
        book.learnAll(start.contacts());
        for (BootstrapConfig.InitialMember member : identity.bootstrapConfig().members()) {
            book.learn(new Contact(member.node(), member.address(), 0));
        }
        return book;
    }

    private static FeatureLevelUpgrade featureLevelUpgrade(GroupContext context, PeerNetwork network) {
        Execution<?, ?> execution = context.execution();
        FeatureLevelUpgrade upgrade = new FeatureLevelUpgrade(
                context.identity(),
                context.batchBytes(),
                ProtocolNumbers.CHUNK_BYTES + ProtocolNumbers.FRAME_OVERHEAD_BYTES,
                execution.levels(),
                network.handshake(),
                network::connected,
                context.deadlines());
        if (execution.usesEvents()) {
            upgrade.want(Feature.EVENTS);
        }
        if (execution.hasService()) {
            upgrade.want(Feature.SERVICES);
        }
        if (execution.hasMachineOf(OrderedStateMachine.class)) {
            upgrade.want(Feature.ORDER);
        }
        return upgrade;
    }
}
