package dev.multipaxos.sql.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.leader.Step;
import dev.multipaxos.sql.proto.SqlProto.Call;
import dev.multipaxos.sql.proto.SqlProto.CallResponse;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.PartSize;
import dev.multipaxos.sql.session.RemoteChannel;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.util.Threads;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Receives the calls of other processes. It reassembles large requests, and executes each call once, however often the
 * call arrives. If a call takes longer than {@link #POLL_NANOS}, the caller gets an empty response and polls again, so
 * that it does not mistake a long wait for a failed member. Thread-safe.
 *
 * <p>A caller's transaction, cursors, snapshot and upload end when all connections that it has used are closed. The
 * outcome of its last write is kept, because the caller may only be reconnecting. A member that has stopped responding
 * loses only its transaction, which blocks other writers.
 */
@SuppressWarnings("CollectionUndefinedEquality") // A connection is identified by the identity of its future.
final class CallServer implements AutoCloseable {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long TIMEOUT_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long KEEP_LARGE_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** A caller that has not polled for this long loses its place in the queue for the lock. */
    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** Once a call has waited this long for the cluster, a member that does not lead redirects its polls. */
    private static final long STALLED_MILLIS = 1_000;

    private static final int PART_BYTES = 512 << 10;
    private static final long UPLOAD_BYTES_MAX =
            Math.max(SqlLimits.REQUEST_BYTES, Runtime.getRuntime().maxMemory() / 4);

    private enum Kind {
        READ,
        WRITE,
        COMMIT
    }

    /** Executes complete requests. No method may block. */
    interface Handler {
        /** Submits a request of a transaction for execution, and returns the step that receives the response. */
        Step write(Write write);

        /** Reports that a caller with an open transaction is transferring a large request or response. */
        void onTransfer(long caller);

        CompletableFuture<Response> read(ReadServer reads, Read read, BooleanSupplier cancelled);

        ReadServer newReadServer();
    }

    private final long id = new SecureRandom().nextLong() | 1;
    private final Handler handler;
    private final ServiceLink<Request, Reply> link;
    private final Map<Long, Caller> callers = new ConcurrentHashMap<>();
    private final Set<CompletableFuture<Void>> watchedConnections = ConcurrentHashMap.newKeySet();
    private final AtomicLong uploadBytes = new AtomicLong();
    private final Thread timeoutThread = new Thread(this::checkTimeouts, "paxos-sql-calls");
    private volatile boolean closed;

    CallServer(Handler handler, ServiceLink<Request, Reply> link) {
        this.handler = handler;
        this.link = link;
        timeoutThread.setDaemon(true);
        timeoutThread.start();
    }

    void serve(Call call, RequestService.Responder<Reply> responder) {
        Caller known = callers.get(call.getCaller());
        boolean continues = call.getServer() == id && known != null && known.advances(call.getNumber());
        if (responder.disconnected().isDone() || (!continues && !call.getAnyMember() && !link.isLeader())) {
            responder.redirect();
        } else if (call.getServer() != id) {
            respond(responder, CallResponse.newBuilder().setStatus(CallResponse.Status.UNKNOWN));
        } else {
            (known != null ? known : callers.computeIfAbsent(call.getCaller(), unused -> new Caller()))
                    .serve(call, responder);
        }
    }

    private void respond(RequestService.Responder<Reply> responder, CallResponse.Builder response) {
        responder.respond(Reply.newBuilder().setCall(response.setServer(id)).build());
    }

    /** Wakes the timeout thread when a connection closes. */
    private void watch(CompletableFuture<Void> disconnected) {
        if (watchedConnections.add(disconnected)) {
            CompletableFuture<?> unused = disconnected.thenRun(() -> {
                watchedConnections.remove(disconnected);
                LockSupport.unpark(timeoutThread);
            });
        }
    }

    private void checkTimeouts() {
        while (!closed) {
            LockSupport.parkNanos(TIMEOUT_CHECK_NANOS);
            long nowNanos = System.nanoTime();
            callers.values().removeIf(caller -> caller.checkTimeouts(nowNanos));
        }
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(timeoutThread);
        Threads.join(timeoutThread);
    }

    private static Write abandonmentOf(Write step) {
        return Write.newBuilder()
                .setCaller(step.getCaller())
                .setTransaction(step.getTransaction())
                .setEnd(Write.End.ABANDON)
                .build();
    }

    /** A caller's latest call, and that caller's open database snapshots. The fields are guarded by this. */
    private final class Caller {
        private final List<CompletableFuture<Void>> connections = new ArrayList<>(1); // each completes at its close
        private final PartSize parts = new PartSize(PART_BYTES);
        private int deliveredFrom; // the range of the response that was sent last
        private int deliveredTo;
        private long deliveredNanos;
        private ReadServer reads = handler.newReadServer();
        private @Nullable Write abandonment; // rolls the transaction back; null if none is open
        private BooleanSupplier isMemberSilent = () -> false; // for as long as a transaction is open
        private Kind kind = Kind.WRITE; // of the latest call that has started
        private long number;
        private long usedNanos = System.nanoTime();
        private ByteString upload = ByteString.EMPTY;
        private boolean started;
        private boolean removed;
        private Runnable cancel = () -> {};
        private @Nullable Step step; // of the running call, if that is a write
        private LongSupplier stalledMillis = () -> 0; // of the running call
        private @Nullable ByteString response;
        private RequestService.@Nullable Responder<Reply> waiting;
        private boolean running;

        /** {@return whether this member has a call, and is likely to finish it} */
        synchronized boolean advances(long call) {
            return number == call && !(running && stalledMillis.getAsLong() > STALLED_MILLIS);
        }

        synchronized void serve(Call call, RequestService.Responder<Reply> responder) {
            CompletableFuture<Void> connection = responder.disconnected();
            if (!connections.contains(connection)) {
                connections.removeIf(CompletableFuture::isDone);
                connections.add(connection);
                watch(connection);
            }
            if (call.getCancel()) {
                if (call.getNumber() == number) {
                    cancel.run();
                }
                respond(responder, CallResponse.newBuilder());
                return;
            }
            if (call.getNumber() > number && call.getRequestOffset() == 0 && !removed) {
                begin(call.getNumber());
            }
            if (call.getNumber() != number
                    || removed
                    || (started ? !running && response == null : call.getRequestOffset() > upload.size())) {
                respond(responder, CallResponse.newBuilder().setStatus(CallResponse.Status.UNKNOWN));
                return;
            }
            usedNanos = System.nanoTime();
            if (abandonment != null && (started ? call.getResponseOffset() : call.getRequestOffset()) > 0) {
                handler.onTransfer(call.getCaller());
            }
            if (!started && call.getRequestOffset() == upload.size()) {
                receive(call, responder);
            }
            if (abandonment != null) {
                isMemberSilent = responder::isCallerSilent;
            }
            if (response != null) {
                deliver(responder, response, call.getResponseOffset());
            } else if (!started) {
                respond(responder, CallResponse.newBuilder());
            } else {
                releaseWaiting();
                waiting = responder;
            }
        }

        private void begin(long next) {
            if (running) {
                cancel.run(); // Cancel the previous call: the caller has given up on it.
            }
            releaseWaiting();
            dropUpload();
            number = next;
            started = false;
            running = false;
            response = null;
            cancel = () -> {};
            step = null;
        }

        private void receive(Call call, RequestService.Responder<Reply> responder) {
            String refusal = call.getWrite() && upload.isEmpty() ? responder.writeRefusal() : null;
            boolean isLast = upload.size() + call.getData().size() >= call.getRequestBytes();
            upload = upload.concat(call.getData());
            boolean tooMuch = uploadBytes.addAndGet(call.getData().size()) > UPLOAD_BYTES_MAX && !isLast;
            if (refusal != null) {
                reject(Failure.Kind.DENIED, refusal);
            } else if (tooMuch || call.getRequestBytes() > SqlLimits.REQUEST_BYTES) {
                reject(
                        Failure.Kind.TOO_LARGE,
                        "the member is receiving more than " + UPLOAD_BYTES_MAX
                                + " bytes of large requests at once: try again later, or give it a larger heap (-Xmx)");
            } else if (isLast) {
                try {
                    start(call.getWrite());
                } catch (InvalidProtocolBufferException e) {
                    reject(Failure.Kind.FAILED, "the request is malformed: " + e.getMessage());
                }
            }
        }

        private void reject(Failure.Kind kind, String why) {
            dropUpload();
            started = true;
            response = new SqlFailure(kind, why).rolledBack().toResponse().toByteString();
        }

        private void start(boolean isWrite) throws InvalidProtocolBufferException {
            long call = number;
            CompletableFuture<Response> result = isWrite ? startWrite(Write.parseFrom(upload)) : startRead();
            dropUpload();
            started = true;
            running = true;
            CompletableFuture<?> unused = result.thenAccept(done -> complete(call, done.toByteString()));
        }

        private CompletableFuture<Response> startWrite(Write write) {
            Write.End end = write.getEnd();
            abandonment = abandonmentOf(write);
            kind = end == Write.End.COMMIT && write.getStatementsCount() == 0 && write.getStep() > 0
                    ? Kind.COMMIT
                    : Kind.WRITE;
            Step submitted = handler.write(write);
            step = submitted;
            cancel = submitted::cancel;
            stalledMillis = submitted::stalledMillis;
            long call = number;
            return submitted.response().thenApply(done -> {
                onWritten(call, RemoteChannel.leavesOpen(end, done));
                return done;
            });
        }

        private synchronized void onWritten(long call, boolean isOpen) {
            if (call == number && !isOpen) {
                forgetTransaction();
            }
        }

        private void forgetTransaction() {
            abandonment = null;
            isMemberSilent = () -> false;
        }

        private CompletableFuture<Response> startRead() throws InvalidProtocolBufferException {
            AtomicBoolean cancelled = new AtomicBoolean();
            cancel = () -> cancelled.set(true);
            kind = Kind.READ;
            long startNanos = System.nanoTime();
            stalledMillis =
                    () -> reads.isQuerying() ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            return handler.read(reads, Read.parseFrom(upload), cancelled::get);
        }

        private void dropUpload() {
            uploadBytes.addAndGet(-upload.size());
            upload = ByteString.EMPTY;
        }

        private synchronized void complete(long call, ByteString done) {
            if (call == number && running) {
                running = false;
                response = done;
                usedNanos = System.nanoTime();
                if (waiting != null) {
                    deliver(waiting, done, 0);
                    waiting = null;
                }
            }
        }

        private void deliver(RequestService.Responder<Reply> responder, ByteString done, int offset) {
            int from = Math.max(0, Math.min(offset, done.size()));
            long nowNanos = System.nanoTime();
            if (from > 0 && from == deliveredTo) {
                parts.onTransferred(deliveredTo - deliveredFrom, nowNanos - deliveredNanos);
            }
            int to = (int) Math.min(done.size(), (long) from + Math.min(parts.bytes(), link.commandBytesMax()));
            deliveredFrom = from;
            deliveredTo = to;
            deliveredNanos = nowNanos;
            respond(
                    responder,
                    CallResponse.newBuilder()
                            .setStatus(CallResponse.Status.DONE)
                            .setResponseBytes(done.size())
                            .setData(done.substring(from, to)));
        }

        private void releaseWaiting() {
            if (waiting != null) {
                respond(waiting, CallResponse.newBuilder().setStalledMillis(stalledMillis.getAsLong()));
                waiting = null;
            }
        }

        /** Releases everything that the caller holds or waits for. */
        private void onGone() {
            connections.clear();
            waiting = null;
            dropUpload();
            dropLargeResponse();
            reads.close();
            reads = handler.newReadServer();
            if (kind == Kind.READ) {
                running = false;
                response = null;
            }
            abandonTransaction();
        }

        private void abandonTransaction() {
            // Cancelling the step instead would store that failure as the outcome, even for a caller that reconnects.
            if (abandonment != null) {
                handler.write(abandonment);
                forgetTransaction();
            }
        }

        private void dropLargeResponse() {
            response = response != null && response.size() > 4_096 ? null : response;
        }

        /** Responds to an overdue poll, frees idle resources, and returns whether this caller can be removed. */
        synchronized boolean checkTimeouts(long nowNanos) {
            boolean isCommitting = running && kind == Kind.COMMIT; // A commit that has arrived runs to its end.
            if (!isCommitting && !connections.isEmpty() && connections.stream().allMatch(CompletableFuture::isDone)) {
                onGone();
            } else if (!isCommitting && isMemberSilent.getAsBoolean()) {
                abandonTransaction();
            }
            long idleNanos = nowNanos - usedNanos;
            if (idleNanos > POLL_NANOS) {
                releaseWaiting();
            }
            if (step != null) {
                step.setCallerSilent(idleNanos > SILENT_NANOS);
            }
            if (idleNanos > KEEP_LARGE_NANOS) {
                dropUpload();
                dropLargeResponse();
                if (running) {
                    cancel.run(); // Cancel the abandoned call: a live caller polls several times a second.
                }
            }
            // A caller with a transaction is kept until it disconnects, because idleLockTimeout can be very long.
            long keepNanos = reads.holdsSnapshots() ? Readers.IDLE_NANOS : KEEP_NANOS;
            removed = !running && abandonment == null && idleNanos > keepNanos;
            if (removed) {
                reads.close();
            }
            return removed;
        }
    }
}
