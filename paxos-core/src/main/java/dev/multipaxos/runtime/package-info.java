/**
 * The node that runs the protocol: its threads, the queues between them, startup and shutdown. Internal.
 *
 * <p>Start reading at {@link dev.multipaxos.runtime.group.EventLoop}, which implements one turn of a node. Then read
 * {@link dev.multipaxos.runtime.node.NodeStart} and {@link dev.multipaxos.runtime.group.NodeAssembly}, which assemble a
 * node. Each subpackage depends only on those that {@code docs/architecture.md} lists before it.
 */
@NullMarked
package dev.multipaxos.runtime;

import org.jspecify.annotations.NullMarked;
