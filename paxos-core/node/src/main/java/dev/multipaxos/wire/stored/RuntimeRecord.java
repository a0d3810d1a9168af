package dev.multipaxos.wire.stored;

/**
 * A journal record that is written by the runtime rather than by the Paxos acceptor. The consensus protocol does not
 * know these records, and they cover no slot.
 */
public sealed interface RuntimeRecord permits PeerStorageRecord, BootstrapConfirmedRecord, LeaseLimit, Contacts {}
