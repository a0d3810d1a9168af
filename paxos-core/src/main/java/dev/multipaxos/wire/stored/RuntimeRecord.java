package dev.multipaxos.wire.stored;

/** A journal record that the runtime, not the acceptor, writes. It is unknown to the protocol and covers no slot. */
public sealed interface RuntimeRecord permits PeerStorageRecord, BootstrapConfirmedRecord, LeaseLimit, Contacts {}
