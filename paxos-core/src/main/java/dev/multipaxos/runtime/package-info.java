/**
 * The node that runs the protocol: its threads, the queues between them, startup and shutdown. Internal.
 *
 * <p>Start reading at {@link dev.multipaxos.runtime.group.EventLoop}, which implements one iteration of a node's event
 * loop. Then read {@link dev.multipaxos.runtime.node.NodeStart} and {@link dev.multipaxos.runtime.group.GroupAssembly},
 * which assemble a node. {@code docs/architecture.md} lists the subpackages in order. Each subpackage depends only on
 * the subpackages that precede it in that list.
 */
@NullMarked
package dev.multipaxos.runtime;

import org.jspecify.annotations.NullMarked;
