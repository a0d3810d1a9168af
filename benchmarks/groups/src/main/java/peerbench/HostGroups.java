package peerbench;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Function;

/** Runs the groups on a {@link PaxosHost} with its defaults. */
final class HostGroups implements Groups {
    private static final GroupType<CommandCounter, Bytes, Long> COUNTER =
            GroupType.of("counter", name -> new CommandCounter(), Codec.bytes(), Codec.int64());
    private static final int CALLS_AT_ONCE = 128; // With more, calls on a cold JVM miss their deadline.

    private final int id;
    private final PaxosHost host;
    private final List<PaxosGroup<CommandCounter, Bytes, Long>> groups = new ArrayList<>();

    HostGroups(Place place, int count) {
        id = place.id();
        PaxosHost.Builder builder = PaxosHost.builder()
                .storage(FileStorage.at(place.folder()))
                .transport(NettyTransport.tcp())
                .groupsMax(Math.max(count, 20_000))
                .types(COUNTER);
        if (id <= Place.FOUNDERS) {
            builder.member(id, Membership.of(place.founders()));
        } else {
            builder.join(new Member(id, place.address(id)), place.address(1), place.address(2), place.address(3));
        }
        host = builder.start();
        for (int group = 0; group < count; group++) {
            groups.add(host.group(COUNTER, "g" + group));
        }
    }

    @Override
    public void create() throws InterruptedException {
        if (id == 1) {
            callEach(group -> host.create(COUNTER, group.name(), Place.FOUNDERS));
        }
    }

    @Override
    public boolean leads(int group) {
        return groups.get(group)
                .status()
                .filter(status -> status.leader() == id)
                .isPresent();
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports the failure.
    public void write(int group, byte[] command, Client.Done done) {
        groups.get(group).propose(Bytes.wrap(command)).whenComplete((answer, failure) -> done.done(failure));
    }

    @Override
    public boolean leavesDoubt(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return !(cause instanceof PaxosException.NotExecuted
                || cause instanceof PaxosException.Overloaded
                || cause instanceof PaxosException.Unavailable);
    }

    @Override
    public int awake() {
        HostStatus status = host.status();
        return status.groups() - status.resting();
    }

    boolean knows(int other) {
        return host.status().hosts().contains(other);
    }

    int retire(int dead) {
        return host.retire(dead).join();
    }

    /** Returns the number of commands that each group has executed, as read from this host's own state machines. */
    List<Long> counts() throws InterruptedException {
        return callEach(group -> group.read(Consistency.LINEARIZABLE, CommandCounter::count));
    }

    private <T> List<T> callEach(Function<PaxosGroup<CommandCounter, Bytes, Long>, CompletableFuture<T>> call)
            throws InterruptedException {
        Semaphore room = new Semaphore(CALLS_AT_ONCE);
        List<CompletableFuture<T>> calls = new ArrayList<>();
        for (var group : groups) {
            room.acquire();
            calls.add(call.apply(group).whenComplete((answer, failure) -> room.release()));
        }
        return calls.stream().map(CompletableFuture::join).toList();
    }

    @Override
    public void close() {
        host.close();
    }
}
