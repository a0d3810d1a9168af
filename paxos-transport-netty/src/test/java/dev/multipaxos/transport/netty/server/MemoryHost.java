package dev.multipaxos.transport.netty.server;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Slowdown;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostSettings;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A host of a {@link MemoryCluster}, which runs one group. */
final class MemoryHost extends MemoryServer {
    static final String GROUP = "group";
    static final GroupType<CountingMachine, String, String> TYPE =
            GroupType.of("counter", name -> new CountingMachine(), Codec.utf8(), Codec.utf8());

    final HostRuntime runtime;
    private boolean isWriting;

    MemoryHost(int id, MemoryCluster.Setup setup) throws IOException {
        super(id, id == setup.witness());
        MemberOptions options = options(setup);
        options.groupsMax = 16;
        HostSettings settings = new HostSettings(options, List.of(TYPE), new HostListener() {}, null, "", isWitness);
        runtime = HostRuntime.open(settings, this);
    }

    @Override
    @Nullable
    GroupRuntime<String, String> openGroup() {
        HostedGroup<CountingMachine, String, String> found = runtime.calls().find(TYPE, GROUP);
        HostedGroup.Open<CountingMachine, String, String> open = found == null ? null : found.running();
        return open == null ? null : open.node();
    }

    @Override
    List<Slowdown> slowdowns() {
        return runtime.catalogNode().status().peers().slowdowns();
    }

    @Override
    boolean runThreads() throws IOException {
        if (runtime.hasEvents() || nanoTime() >= runtime.nextTickNanos()) {
            Throwable failure = runtime.turn();
            if (failure != null) {
                throw new AssertionError("host " + id + " stops", failure);
            }
        }
        if (runtime.storage().hasWork() && !isWriting) {
            runtime.storage().write();
            isWriting = isDiskHung;
            if (!isWriting) {
                runtime.storage().sync();
            }
        }
        for (WorkerPool pool : runtime.pools()) {
            boolean applies = pool.name().equals("apply");
            if (!pool.hasWork() || (applies && !beginsToApply())) {
                continue;
            }
            if (applies && applyNanos > 0) {
                group().assembly().apply().work(1); // The pool would run many tasks at once.
            } else {
                pool.work();
            }
        }
        return runtime.hasEvents();
    }
}
