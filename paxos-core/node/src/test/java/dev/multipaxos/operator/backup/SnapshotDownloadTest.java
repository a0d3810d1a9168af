package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.MemberRoutes;
import dev.multipaxos.operator.remote.SharedConnections;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Downloads from a scripted member, which responds at once. */
@Timeout(60)
class SnapshotDownloadTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    private final byte[] snapshot = new byte[12_345_678];
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private IntPredicate isThrottled = _ -> false;
    private int partBytesMax = Integer.MAX_VALUE;
    private int queueBytes = Integer.MAX_VALUE;
    private int requests;
    private int connections;
    private int lastOverflowAt;
    private long sentBytes;
    private long aheadBytesMax;
    private long missingBeforeLastPart;

    private synchronized void respond(AdminRequest request, Transport.LinkListener link) {
        int from = (int) request.fields().getOffset();
        int bytes = Math.min(Math.min(partBytesMax, request.fields().getMaxBytes()), snapshot.length - from);
        int ahead = from + bytes - received.size();
        if (ahead > queueBytes) {
            lastOverflowAt = from;
            link.onClosed("the queue is full");
        } else if (isThrottled.test(++requests)) {
            link.onFrame(ClientCodec.frame(new AdminResponse(request.id(), Status.OVERLOADED, "busy")));
        } else {
            sentBytes += bytes;
            aheadBytesMax = Math.max(aheadBytesMax, ahead);
            missingBeforeLastPart += from + bytes == snapshot.length ? from - received.size() : 0;
            Bytes part = Bytes.wrap(snapshot).slice(from, bytes);
            link.onFrame(ClientCodec.frame(new AdminResponse(request.id(), Status.OK, 1, snapshot.length, 0, part)));
        }
    }

    private Transport.Link open(Transport.LinkListener listener) {
        connections++;
        return frame -> {
            try {
                respond((AdminRequest) ClientCodec.decode(frame), listener);
            } catch (WireException e) {
                throw new AssertionError(e);
            }
        };
    }

    private void download() throws IOException {
        new Random(1).nextBytes(snapshot);
        CRC32C crc = new CRC32C();
        crc.update(snapshot);
        Transport transport = (Transport) Proxy.newProxyInstance(
                Transport.class.getClassLoader(), new Class<?>[] {Transport.class}, (_, method, arguments) -> {
                    if (method.getName().equals("openLink")) {
                        return open((Transport.LinkListener) arguments[2]);
                    }
                    throw new UnsupportedOperationException(method.getName());
                });
        AdminClient client = new AdminClient(
                transport, new SharedConnections(transport), new MemberRoutes(), 1, null, 0, LONG, LONG);
        try (BackupLease lease = new BackupLease(client)) {
            SnapshotDownload download = new SnapshotDownload(
                    client,
                    lease,
                    "db:1",
                    new AdminResponse(1, Status.OK, 1, snapshot.length, (int) crc.getValue(), Bytes.EMPTY));
            while (!download.isDone()) {
                received.write(download.read().toArray());
            }
        }
        assertThat(Bytes.wrap(received.toByteArray())).isEqualTo(Bytes.wrap(snapshot));
        assertThat(missingBeforeLastPart).isZero();
    }

    @Test
    void one_connection_carries_megabytes_ahead_and_each_byte_once() throws IOException {
        download();

        assertThat(connections).isOne();
        assertThat(aheadBytesMax).isBetween(3L << 20, 4L << 20);
        assertThat(sentBytes).isEqualTo(snapshot.length);
    }

    @ParameterizedTest
    @ValueSource(ints = {20_000, 300_000})
    void a_member_that_sends_smaller_parts_sends_each_byte_once(int bytes) throws IOException {
        partBytesMax = bytes;

        download();

        assertThat(sentBytes).isEqualTo(snapshot.length);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 7})
    void throttled_parts_are_requested_again(int every) throws IOException {
        isThrottled = request -> request % every == 0;

        download();
    }

    @Test
    void the_window_shrinks_until_it_fits_into_the_members_queue() throws IOException {
        queueBytes = 1 << 20;

        download();

        assertThat(lastOverflowAt).isBetween(1, snapshot.length / 2);
    }
}
