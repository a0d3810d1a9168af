/**
 * The Multi-Paxos protocol as a pure state machine that turns inputs into effects, without threads, clocks, randomness
 * or I/O. Use this package to run the protocol with your own event loop, disk and network. It is supported API, like
 * {@code dev.multipaxos}. Most services need only {@code PaxosNode}, which runs this core and adds client sessions,
 * snapshots and operations.
 *
 * <p>The code that runs a replica is called its <i>driver</i>. A driver:
 *
 * <ol>
 *   <li>passes the records of its journal to a {@link dev.multipaxos.core.Replay}, and creates a {@link
 *       dev.multipaxos.core.Replica} from the result, a {@link dev.multipaxos.core.Configuration} and the {@link
 *       dev.multipaxos.core.Parameters};
 *   <li>passes each tick, proposal and incoming message to the replica as an {@link dev.multipaxos.core.Input};
 *   <li>carries out the {@link dev.multipaxos.core.Effects}: it appends each {@link dev.multipaxos.core.Record} to its
 *       journal, sends each {@link dev.multipaxos.core.Message}, and executes each chosen {@link
 *       dev.multipaxos.core.Value}.
 * </ol>
 *
 * <p><b>A driver must hold back each {@link dev.multipaxos.core.Message.Binding} until all earlier records are
 * durable</b>, even a message from the replica to itself. {@code docs/guide/core.md} has all rules and an example.
 * {@code CoreCodec}, in the artifact {@code paxos-core}, converts messages and records to bytes.
 *
 * <p>Later versions of the library may add subtypes to the sealed types, and components to the records.
 */
@NullMarked
package dev.multipaxos.core;

import org.jspecify.annotations.NullMarked;
