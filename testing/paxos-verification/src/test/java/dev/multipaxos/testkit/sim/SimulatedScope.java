package dev.multipaxos.testkit.sim;

import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.ReplicaScope;
import dev.multipaxos.work.WorkOwner;
import dev.multipaxos.work.WorkProblems;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Runs the background work of a real scope in simulated time, without threads. The work must not block. */
final class SimulatedScope<C, R> implements ReplicaScope<C, R> {

    private record Task(long dueNanos, Runnable action) {}

    private final ReplicaScope<C, R> real;
    private final LongSupplier nanos;
    private final List<Task> tasks = new ArrayList<>();

    SimulatedScope(ReplicaScope<C, R> real, LongSupplier nanos) {
        this.real = real;
        this.nanos = nanos;
    }

    void runDueTasks() {
        long now = nanos.getAsLong();
        List<Task> due = tasks.stream().filter(task -> task.dueNanos() <= now).toList();
        tasks.removeIf(task -> task.dueNanos() <= now);
        due.forEach(task -> task.action().run());
    }

    @Override
    public void schedule(long delayMillis, Runnable task) {
        tasks.add(new Task(nanos.getAsLong() + delayMillis * 1_000_000, task));
    }

    @Override
    public void startThread(String name, Runnable task) {
        schedule(0, task);
    }

    @Override
    public State check() {
        return real.check();
    }

    @Override
    public @Nullable GroupRuntime<C, R> replica() {
        return real.replica();
    }

    @Override
    public WorkOwner owner() {
        return real.owner();
    }

    @Override
    public @Nullable WorkProblems problems() {
        return real.problems();
    }

    @Override
    public String group() {
        return real.group();
    }
}
