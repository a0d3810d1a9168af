/**
 * Replicates an application's state machine on every member of a cluster.
 *
 * <h2>A first service</h2>
 *
 * <ul>
 *   <li>{@link dev.multipaxos.PaxosNode}: a member of a cluster, in this process. Start with
 *       {@link dev.multipaxos.PaxosNode#builder}.
 *   <li>{@link dev.multipaxos.StateMachine}: your replicated state, and the execution of commands.
 *   <li>{@link dev.multipaxos.Snapshot}: the captured state of a state machine.
 *   <li>{@link dev.multipaxos.Codec}: converts commands and results to bytes.
 *   <li>{@link dev.multipaxos.Membership}: the initial members, if you assign their ids yourself.
 *   <li>{@link dev.multipaxos.Member}: one of these members.
 *   <li>{@link dev.multipaxos.StateReader}: reads the state machine.
 *   <li>{@link dev.multipaxos.Consistency}: how recent the result of a read must be.
 *   <li>{@link dev.multipaxos.PaxosException}: why a call or a start has failed.
 *   <li>{@link dev.multipaxos.NodeListener}: tells you that the node has stopped, or that the leader has changed.
 *   <li>{@link dev.multipaxos.NodeStatus}: the state of a node at one moment.
 *   <li>{@link dev.multipaxos.NodeHealth}: whether a node is live and ready, and what to do if it is not.
 * </ul>
 *
 * <p>A node also needs {@code FileStorage} from the artifact {@code paxos-storage}, and {@code NettyTransport} from
 * {@code paxos-transport-netty}. The latter also has {@code PaxosClient}, for processes that are not members.
 *
 * <h2>All other types</h2>
 *
 * <ul>
 *   <li><b>Settings:</b> {@link dev.multipaxos.Limits}, {@link dev.multipaxos.Timing},
 *       {@link dev.multipaxos.Retention}.
 *   <li><b>Calls:</b> {@link dev.multipaxos.GroupHandle}, {@link dev.multipaxos.LocalGroup},
 *       {@link dev.multipaxos.RemoteGroup}.
 *   <li><b>Reads and watches:</b> {@link dev.multipaxos.Freshness}, {@link dev.multipaxos.Bookmark},
 *       {@link dev.multipaxos.Watch}, {@link dev.multipaxos.ViewStateMachine}.
 *   <li><b>Order and safe retries:</b> {@link dev.multipaxos.OrderedStateMachine}, {@link dev.multipaxos.RequestId},
 *       {@link dev.multipaxos.RequestTable}.
 *   <li><b>Work on the leader:</b> {@link dev.multipaxos.LeaderTerm}, {@link dev.multipaxos.AdmittingStateMachine}.
 *   <li><b>The change feed:</b> {@link dev.multipaxos.ChangeFeed}, {@link dev.multipaxos.ChangeFeedException},
 *       {@link dev.multipaxos.CursorStatus}.
 *   <li><b>State in your own store:</b> {@link dev.multipaxos.DurableStateMachine},
 *       {@link dev.multipaxos.ManagedStateMachine}, {@link dev.multipaxos.CheckpointStateMachine},
 *       {@link dev.multipaxos.DirectoryStateMachine}, {@link dev.multipaxos.StoreReporter},
 *       {@link dev.multipaxos.StoreStatus}, {@link dev.multipaxos.StoreFailedException}.
 *   <li><b>Wrapping a state machine:</b> {@link dev.multipaxos.StateMachineWrapper}.
 *   <li><b>Changing and restarting members:</b> {@link dev.multipaxos.Members},
 *       {@link dev.multipaxos.MembershipChange}, {@link dev.multipaxos.StopSafety}.
 *   <li><b>Monitoring:</b> {@link dev.multipaxos.NodeMeter}, {@link dev.multipaxos.SecurityStatus},
 *       {@link dev.multipaxos.Slowdown}, {@link dev.multipaxos.SnapshotTransfer}, {@link dev.multipaxos.LogSlot},
 *       {@link dev.multipaxos.NodeStatusBuilder}, {@link dev.multipaxos.NodeStatusProperties}.
 *   <li><b>Many groups in one process:</b> {@link dev.multipaxos.PaxosHost}, {@link dev.multipaxos.PaxosGroup},
 *       {@link dev.multipaxos.GroupType}, {@link dev.multipaxos.StoreFactory}, {@link dev.multipaxos.HostListener},
 *       {@link dev.multipaxos.HostStatus}, {@link dev.multipaxos.GroupStatus}.
 *   <li><b>The protocol without a node:</b> {@link dev.multipaxos.CoreCodec}.
 * </ul>
 */
@NullMarked
package dev.multipaxos;

import org.jspecify.annotations.NullMarked;
