package dev.multipaxos;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.NodeRuntime;
import dev.multipaxos.runtime.NodeStart;
import dev.multipaxos.runtime.execution.NoState;
import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One member of a cluster, running in this process: it votes, keeps the log, executes it, and takes commands and reads.
 *
 * <p><b>Threads.</b> All methods may be called from any thread, and none of them but {@link #close} waits. An answer completes its
 * future on the thread that runs the state machine ({@code paxos-ID-apply}): what is chained to it holds up the commands behind it, so it
 * must be quick, or use the {@code Async} variants. To wait there for a call that is not done ({@code join}, {@code get}) throws an {@link
 * IllegalStateException} at once; a wait of another kind ends with the deadline of the call. What ends without the state machine, a
 * call at its deadline or a {@link #snapshot}, completes its future on a thread that nothing depends on, where a callback may wait. The protocol runs none of the application's
 * code but codecs. All threads of the node have the state machine's class loader as their context class loader.
 *
 * <p><b>Failures.</b> Futures fail with a {@link PaxosException}, whose kind says what is true. If the storage fails, an invariant
 * is found broken or the state machine throws, the node stops: {@link #status} and {@link NodeListener#stopped} tell the cause,
 * and every open and later call fails with it.
 *
 * @param <C> commands
 * @param <R> their answers
 */
public final class PaxosNode<C, R> implements AutoCloseable {

    private final NodeRuntime<C, R> runtime;
    private final StateMachine<C, R> stateMachine;
    private final Duration callDeadline;

    private PaxosNode(NodeRuntime<C, R> runtime, StateMachine<C, R> stateMachine, Duration callDeadline) {
        this.runtime = runtime;
        this.stateMachine = stateMachine;
        this.callDeadline = callDeadline;
    }

    /**
     * Begins to describe a node.
     *
     * @param stateMachine what is replicated
     * @param commands how commands, and queries of clients, become bytes
     * @param answers how answers become bytes
     * @param <C> commands
     * @param <R> their answers
     * @return a builder
     */
    public static <C, R> Builder<C, R> builder(StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> answers) {
        return new Builder<>(
                Objects.requireNonNull(stateMachine, "stateMachine"),
                Objects.requireNonNull(commands, "commands"),
                Objects.requireNonNull(answers, "answers"));
    }

    /**
     * Begins to describe a witness: a member that votes and keeps the log, but has no state machine and never leads. Two members with state and a
     * witness survive the loss of any one of the three, and the witness needs little memory and hardly any CPU. It takes disk for the log and for
     * one snapshot, which it has from the other members. It takes no commands and answers no queries; clients that come to it are sent to the
     * leader. A member can be started as a witness, or a witness with a state machine, on the same storage.
     *
     * @return a builder
     */
    public static Builder<Void, Void> witness() {
        return new Builder<>(new NoState(), NoState.CODEC, NoState.CODEC);
    }

    /**
     * Puts a command into the log, from any member, with the deadline of {@link Timing#callDeadline}.
     *
     * @param command the command
     * @return its answer, when this node has executed it; see {@link #propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command) {
        return propose(command, callDeadline);
    }

    /**
     * Puts a command into the log, from any member. The node sends it again when it must, and it is executed at most once all the
     * same. Commands that are open at the same time may be executed in any order.
     *
     * @param command the command
     * @param deadline how long the caller waits
     * @return its answer, when this node has executed it; or {@link PaxosException.Overloaded} or {@link
     *     PaxosException.DiskFull} at once, {@link PaxosException.Unavailable}, {@link PaxosException.OutcomeUnknown}, {@link PaxosException.NotExecuted}, {@link
     *     PaxosException.SessionExpired} or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the encoded command is larger than {@link Limits#valueBytes}, or the deadline is not
     *     positive
     */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return runtime.propose(command, deadline);
    }

    /**
     * Puts a command into the log, with the deadline of {@link Timing#callDeadline}, and notes that its effects were
     * seen.
     *
     * @param command the command
     * @param seen is raised to the command's slot before the answer is told; reads {@linkplain Freshness#after after}
     *     it see the command
     * @return its answer; see {@link #propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Bookmark seen) {
        return propose(command, seen, callDeadline);
    }

    /**
     * Puts a command into the log, and notes that its effects were seen.
     *
     * @param command the command
     * @param seen is raised to the command's slot before the answer is told; reads {@linkplain Freshness#after after}
     *     it see the command
     * @param deadline how long the caller waits
     * @return its answer; see {@link #propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline) {
        return runtime.propose(command, deadline, Objects.requireNonNull(seen, "bookmark"));
    }

    /**
     * Gives access to the state machine: {@code node.reader(Counter.class).read(Consistency.LINEARIZABLE, counter -> counter.value())}.
     * A reader may be kept, and serves any number of reads until the node ends.
     *
     * @param type the class of the state machine, or one that it extends or implements. It may stand behind others, if each of these
     *     is a {@link StateMachineWrapper}
     * @param <S> the state machine's class
     * @return a reader of it
     * @throws IllegalArgumentException if the node's state machine is none of these; the message names both classes
     */
    public <S> StateReader<S> reader(Class<S> type) {
        return new StateReader<>(this, stateMachine, Objects.requireNonNull(type, "type"));
    }

    /**
     * Reads, with the deadline of {@link Timing#callDeadline}. {@link #reader} does the same and hands the state machine over.
     *
     * @param consistency how fresh it must be
     * @param query reads the state; runs on the thread that applies, between two commands, and must change nothing
     * @param <T> what it finds
     * @return what it found; see {@link #read(Consistency, Supplier, Duration)}
     */
    public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
        return read(consistency, query, callDeadline);
    }

    /**
     * Reads, on any member. {@link #reader} does the same and hands the state machine over.
     *
     * @param consistency how fresh it must be; with {@link Consistency#LEASE} the query may run twice, the lease having ended meanwhile
     * @param query reads the state; runs on the thread that applies, between two commands, and must change nothing
     * @param deadline how long the caller waits
     * @param <T> what it finds
     * @return what it found, or what the query threw; or {@link PaxosException.Overloaded} at once, {@link
     *     PaxosException.Unavailable} or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query, Duration deadline) {
        return read(Freshness.of(consistency), query, deadline);
    }

    /**
     * Reads, with the deadline of {@link Timing#callDeadline}. {@link #reader} does the same and hands the state
     * machine over.
     *
     * @param freshness how fresh it must be
     * @param query reads the state; runs on the thread that applies, between two commands, and must change nothing
     * @param <T> what it finds
     * @return what it found; see {@link #read(Freshness, Supplier, Duration)}
     */
    public <T> CompletableFuture<T> read(Freshness freshness, Supplier<T> query) {
        return read(freshness, query, callDeadline);
    }

    /**
     * Reads, on any member. {@link #reader} does the same and hands the state machine over.
     *
     * @param freshness how fresh it must be; with {@link Consistency#LEASE} the query may run twice, the lease having
     *     ended meanwhile
     * @param query reads the state; runs on the thread that applies, between two commands, and must change nothing
     * @param deadline how long the caller waits
     * @param <T> what it finds
     * @return as {@link #read(Consistency, Supplier, Duration)}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public <T> CompletableFuture<T> read(Freshness freshness, Supplier<T> query, Duration deadline) {
        Objects.requireNonNull(query, "query");
        return runtime.read(freshness, at -> query.get(), deadline);
    }

    /** As {@link StateReader#watch}. */
    <T> Watch watch(Supplier<T> query, Consumer<? super T> listener) {
        return runtime.watch(query, listener);
    }

    /** As {@link StateReader#readAt}, with the deadline of {@link Timing#callDeadline}. */
    <T> CompletableFuture<T> readAt(Freshness freshness, Function<StateMachine.Context, T> query) {
        return runtime.read(freshness, query, callDeadline);
    }

    /**
     * Takes a snapshot of this node's state machine now, and lets go of the part of its journal that {@link Retention} does not
     * keep. The node takes snapshots by itself as its journal grows; this is for the moment before something that somebody does
     * to the machine. A second call, while one is being taken, gets one of its own, unless nothing was executed in between.
     *
     * @return the last slot whose effects are in it, once it is durable; 0 if nothing was executed yet. Or {@link
     *     PaxosException.SnapshotFailed}, if the disk or the state machine failed, which changes nothing, {@link
     *     PaxosException.Overloaded} at once, or {@link PaxosException.NodeStopped}
     */
    public CompletableFuture<Long> snapshot() {
        return runtime.snapshot();
    }

    /**
     * Rewrites the files of this node that are in clear text or under an old key, so that the old keys can be removed.
     * It reloads the keys, takes a snapshot, deletes the old part of the journal regardless of {@link Retention}, and
     * copies the snapshots that remain. Commands continue meanwhile. {@code docs/guide/encryption.md} has the procedure.
     *
     * @param deadline how long the caller waits; at most a day counts
     * @return the status of the storage once no such file is left. It fails with {@link PaxosException.Unavailable} if the
     *     current key is not supplied or files remain at the deadline, with {@link PaxosException.SnapshotFailed}, or with {@link
     *     PaxosException.NodeStopped}. It is safe to call it again
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        return runtime.finishKeyRotation(deadline);
    }

    /**
     * Finds out whether one more member can be stopped, by asking every member for its status. It needs no leader.
     *
     * @param deadline how long each member has to respond before it counts as unavailable
     * @return the result, completed on a thread for callbacks; or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<StopSafety> checkStopSafety(Duration deadline) {
        return runtime.checkStopSafety(deadline);
    }

    /**
     * Changes who the members are, from any member: {@code node.members().replace(3, 4)} puts node 4 in the place of node 3, which may be dead.
     *
     * @return what asks for changes; may be kept
     */
    public Members members() {
        return Members.by(runtime::changeMembers);
    }

    /**
     * Has another member lead, whichever knows the most of the log, with the deadline of {@link Timing#callDeadline}. See {@link
     * #transferLeadership(int)}.
     *
     * @return the id of the new leader, when this node knows it; or as there
     */
    public CompletableFuture<Integer> transferLeadership() {
        return runtime.transferLeadership(0, callDeadline);
    }

    /**
     * Has a certain member lead, so that the one that leads now can be stopped, or has less to do. May be called on any member. No call
     * fails: commands and linearizable reads wait for some milliseconds, until the new leader takes them. If the present leader does not
     * get that far within {@link Timing#election}, it goes on to lead.
     *
     * @param node who shall lead; if it leads already, nothing happens
     * @return the id of the new leader, when this node knows it; it is another than that of {@code node} if that one failed meanwhile. Or
     *     {@link PaxosException.Unavailable}, if leadership was not handed over, with the reason; {@link PaxosException.Overloaded} at once,
     *     or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the id is not positive
     */
    public CompletableFuture<Integer> transferLeadership(int node) {
        if (node <= 0) {
            throw new IllegalArgumentException("node " + node + " must be positive");
        }
        return runtime.transferLeadership(node, callDeadline);
    }

    /**
     * Has something told from now on how much this node does and how long that takes. For metrics; there may be
     * several.
     *
     * @param meter counts, and never waits
     */
    public void addMeter(NodeMeter meter) {
        runtime.add(Objects.requireNonNull(meter, "meter"));
    }

    /**
     * Ends {@link #addMeter}; nothing happens if the meter is not there. What is on its way to it may still come.
     *
     * @param meter hears no more
     */
    public void removeMeter(NodeMeter meter) {
        runtime.remove(Objects.requireNonNull(meter, "meter"));
    }

    /**
     * Looks at the end of this node's log, for pages and tests that show how values are chosen. Costs the protocol some
     * microseconds, and nothing while nobody asks.
     *
     * @param count how many slots at most, 1 to 128
     * @return the last ones about which the node knows anything, ascending; or {@link PaxosException.Overloaded} at once, {@link
     *     PaxosException.Unavailable} or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the count is out of range
     */
    public CompletableFuture<List<LogSlot>> lastSlots(int count) {
        return runtime.lastSlots(count);
    }

    /** {@return what the node looks like; never waits, also works when the node has stopped} */
    public NodeStatus status() {
        return runtime.status();
    }

    /**
     * Stops the node: open calls fail with {@link PaxosException.NodeStopped}, what was handed to the disk is finished, every
     * thread is joined, transport and storage are closed. A second call waits for the same end.
     *
     * <p>A node that leads has another member lead first, as {@link #transferLeadership()} does, so that the others go on at once. It takes
     * a second for that at most, and mostly some milliseconds.
     *
     * <p>Code of the application that the node has called, a command, a query or a callback, is waited for too, but no longer than 10 s
     * altogether; then a warning in the log says where it is. If it may still touch the storage, that stays locked until it returns. A
     * thread that has called {@link System#exit} is not waited for, so that a shutdown hook can close the node.
     *
     * <p>May be called anywhere. On the threads that the end itself needs, those of the state machine, the snapshots and the protocol, it
     * begins the end and returns, and another thread does the rest.
     */
    @Override
    public void close() {
        runtime.close();
    }

    /**
     * Describes a node; {@link #member} or {@link #join}, {@link #storage} and {@link #transport} must be given.
     *
     * @param <C> commands
     * @param <R> their answers
     */
    public static final class Builder<C, R> {
        private final StateMachine<C, R> stateMachine;
        private final Codec<C> commands;
        private final Codec<R> answers;
        private int node;
        private int group = 1;
        private @Nullable Membership membership;
        private @Nullable Joining joining;
        private @Nullable DurableStorage storage;
        private @Nullable Transport transport;
        private @Nullable String bind;
        private Timing timing = Timing.defaults();
        private Limits limits = Limits.defaults();
        private Retention retention = Retention.defaults();
        private int version;
        private int priority;
        private boolean forcesOnLoop;
        private boolean forgetRefusal;
        private NodeListener listener = new NodeListener() {};

        private Builder(StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> answers) {
            this.stateMachine = stateMachine;
            this.commands = commands;
            this.answers = answers;
        }

        /**
         * Says which member this is. On an empty storage the cluster is founded; a used one is reopened, and must be the same.
         *
         * @param id this node's id
         * @param membership all founding members, this one included; the same on every one of them
         * @return this
         */
        public Builder<C, R> member(int id, Membership membership) {
            this.node = id;
            this.membership = Objects.requireNonNull(membership, "membership");
            this.joining = null;
            return this;
        }

        /**
         * Says that this node comes to a cluster that runs, in place of {@link #member}. It never founds one. On an empty storage it asks who the
         * members are, executes the log as they do, and becomes a member when it is added: {@link PaxosNode#members}. On a used storage it goes on
         * where it was; then the addresses are where it looks first, in case all members have moved. So this suits every start but the very
         * first of a cluster.
         *
         * @param self this node: an id that no member ever had, where others reach it, and its zone if the members have zones
         * @param seeds addresses of some members, {@code host:port}, at least one; it does no harm if some are gone
         * @return this
         */
        public Builder<C, R> join(Member self, String... seeds) {
            Objects.requireNonNull(self, "self");
            this.node = self.id();
            this.membership = null;
            this.joining = new Joining(
                    self.address(),
                    Bytes.EMPTY,
                    List.of(),
                    Stream.of(seeds).map(String::strip).toList(),
                    self.zone());
            return this;
        }

        /**
         * As {@link #join(Member, String...)}, with the next free id on an empty storage, and the one that it had on a used one: all machines of a
         * service can be started alike. {@link NodeStatus#node} tells it.
         *
         * @param address where others reach this node, {@code host:port}
         * @param seeds addresses of some members, {@code host:port}, at least one
         * @return this
         */
        public Builder<C, R> join(String address, String... seeds) {
            return join(new Member(0, address), seeds);
        }

        /**
         * Gives the node its memory.
         *
         * @param storage the storage; the node opens and closes it
         * @return this
         */
        public Builder<C, R> storage(DurableStorage storage) {
            this.storage = Objects.requireNonNull(storage, "storage");
            return this;
        }

        /**
         * Gives the node its connections.
         *
         * @param transport the transport; the node starts and closes it
         * @return this
         */
        public Builder<C, R> transport(Transport transport) {
            this.transport = Objects.requireNonNull(transport, "transport");
            return this;
        }

        /**
         * Changes the times; {@link Timing#defaults} unless called.
         *
         * @param timing the times
         * @return this
         */
        public Builder<C, R> timing(Timing timing) {
            this.timing = Objects.requireNonNull(timing, "timing");
            return this;
        }

        /**
         * Changes the bounds; {@link Limits#defaults} unless called.
         *
         * @param limits the bounds
         * @return this
         */
        public Builder<C, R> limits(Limits limits) {
            this.limits = Objects.requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Changes when snapshots are taken and what is kept; {@link Retention#defaults} unless called.
         *
         * @param retention what is kept
         * @return this
         */
        public Builder<C, R> retention(Retention retention) {
            this.retention = Objects.requireNonNull(retention, "retention");
            return this;
        }

        /**
         * Says which version of the application this is; 0 unless called. Count it up with each release that brings the state machine
         * something that earlier ones could not read or would execute otherwise. The log says when every member runs it: {@link
         * NodeListener#versionChanged}, {@link StateMachine.Context#version}. From then on no member starts with an earlier one.
         *
         * @param version the version, not negative
         * @return this
         */
        public Builder<C, R> version(int version) {
            this.version = version;
            return this;
        }

        /**
         * Says how much this member wants to lead, as against the others; 0 unless called. Whoever has the highest number leads, once it has been
         * connected, up to date and with room on its disk for eight times {@link Timing#election}; until then, and whenever it cannot, another
         * member does. No call fails by that.
         *
         * @param priority any number; a member in the machine room of most clients has a higher one, for instance
         * @return this
         */
        public Builder<C, R> priority(int priority) {
            this.priority = priority;
            return this;
        }

        /**
         * Says whether the thread of the protocol always forces the journal to the disk; false unless called.
         *
         * @param forceOnLoop false: it does while it has nothing else to do and the disk has been quick, which saves
         *     two hand-overs between threads for each force; otherwise a thread of its own does, so that a force that
         *     takes long delays neither heartbeats nor what needs no disk. True: always, for disks on which no force
         *     takes nearly as long as {@link Timing#election}, else the others look for a new leader
         * @return this
         */
        public Builder<C, R> forceOnLoop(boolean forceOnLoop) {
            this.forcesOnLoop = forceOnLoop;
            return this;
        }

        /**
         * Starts the node on a directory that the other members have refused as an old copy; false unless called. A directory keeps such a
         * refusal, and no start gets further, because an old copy would lose what was acknowledged. But if they were no members, but a
         * copy of the whole cluster that ran elsewhere, the directory is the right one: end that copy, then start this node once with
         * true. Where a real member refuses the directory, the node stops again. Likewise for a directory that is not used again since its
         * state was another one than that of the others, if you know that it is the right one.
         *
         * @param forgetRefusal whether to forget it
         * @return this
         */
        public Builder<C, R> forgetRefusal(boolean forgetRefusal) {
            this.forgetRefusal = forgetRefusal;
            return this;
        }

        /**
         * Asks to be told what happens, on a thread of the listener's own.
         *
         * @param listener who is told
         * @return this
         */
        public Builder<C, R> listener(NodeListener listener) {
            this.listener = Objects.requireNonNull(listener, "listener");
            return this;
        }

        /**
         * Changes where the node listens; its own address in the membership unless called.
         *
         * @param address {@code host:port}; port 0 for any free one
         * @return this
         */
        public Builder<C, R> bind(String address) {
            this.bind = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * Changes the group; 1 unless called.
         *
         * @param group the group's id, positive, the same on every member
         * @return this
         */
        public Builder<C, R> group(int group) {
            this.group = group;
            return this;
        }

        /**
         * Opens the storage, executes what it holds, binds, and runs the node. The node takes calls at once; they wait for a
         * leader.
         *
         * <p>Each start needs a state machine object of its own, since what the storage holds is executed with it.
         *
         * <p>A running node keeps its process alive until it is closed. So a program whose {@code main} fails behind this does not end by
         * itself: put the node into a try with resources, or call {@link System#exit} and close the node in a shutdown hook.
         *
         * @return the running node
         * @throws PaxosException.InvalidConfiguration if anything that was given makes no sense, naming all of it; nothing was
         *     touched
         * @throws PaxosException.StartFailed if the storage or the address cannot be had, or the state machine threw
         */
        public PaxosNode<C, R> start() {
            Introduction self = new Introduction("node", node, membership, joining, bind);
            List<String> problems = problems(self);
            if (!problems.isEmpty() || storage == null || transport == null) {
                throw new PaxosException.InvalidConfiguration(problems);
            }

            return new PaxosNode<>(
                    NodeStart.start(new NodeSettings<>(
                            node,
                            group,
                            self.founders(),
                            self.listensOn(),
                            storage,
                            transport,
                            timing,
                            limits,
                            retention,
                            stateMachine instanceof NoState ? Integer.MAX_VALUE : version, // a witness reads every one
                            forcesOnLoop,
                            forgetRefusal,
                            listener,
                            stateMachine,
                            commands,
                            answers,
                            joining,
                            priority)),
                    stateMachine,
                    timing.callDeadline());
        }

        private List<String> problems(Introduction self) {
            List<String> problems = self.problems(storage, transport);
            if (stateMachine instanceof NoState && self.founders().members().size() == 1) {
                problems.add("a witness cannot found a cluster alone: at least one member must have a state machine");
            }
            if (group <= 0) {
                problems.add("group " + group + " must be positive");
            }
            if (stateMachine instanceof NoState && priority != 0) {
                problems.add("priority " + priority + " has no meaning for a witness, which never leads: leave it out");
            }
            if (version < 0) {
                problems.add("version " + version + " must not be negative");
            }
            problems.addAll(self.bindProblems());

            problems.addAll(timing.problems());
            problems.addAll(limits.problems());
            problems.addAll(retention.problems());
            return problems;
        }
    }
}
