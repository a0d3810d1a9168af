/**
 * The node that runs the protocol: its threads, the queues between them, startup and shutdown. Internal.
 *
 * <p>Start reading at {@link dev.multipaxos.runtime.EventLoop}, which implements one turn of a node. Then read {@link
 * dev.multipaxos.runtime.NodeStart} and {@link dev.multipaxos.runtime.NodeAssembly}, which assemble a node. Each
 * subpackage depends only on those listed before it:
 *
 * <ul>
 * <li>{@code session}: the commands that were already executed, and their results;
 * <li>{@code loop}: the mailbox, the driver of a turn, clocks and threads;
 * <li>{@code execution}: the state machine, and the thread that runs it;
 * <li>{@code journal}: writes and reads the log on disk;
 * <li>{@code peer}: the node's identity, admission of peers, and outgoing messages;
 * <li>{@code calls}: requests from the application, clients and members;
 * <li>{@code snapshot}: journal truncation, and snapshot transfer between members.
 * </ul>
 */
@NullMarked
package dev.multipaxos.runtime;

import org.jspecify.annotations.NullMarked;
