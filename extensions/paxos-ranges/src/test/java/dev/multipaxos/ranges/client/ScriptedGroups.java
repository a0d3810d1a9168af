package dev.multipaxos.ranges.client;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Fake groups that respond immediately according to a script. Time advances only when the test sets it or a caller
 * sleeps.
 */
public final class ScriptedGroups implements Groups {

    public long nanos;

    private final Function<Request, CompletableFuture<Response.Builder>> script;

    public ScriptedGroups(Function<Request, CompletableFuture<Response.Builder>> script) {
        this.script = script;
    }

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        return script.apply(command).thenApply(Response.Builder::build);
    }

    @Override
    public CompletableFuture<Response> read(int group, Reach reach, Request query) {
        return propose(group, query);
    }

    @Override
    public CompletableFuture<Void> sleep(long duration) {
        nanos += duration;
        return Futures.done();
    }

    @Override
    public long nanoTime() {
        return nanos;
    }

    @Override
    public long random() {
        return nanos;
    }
}
