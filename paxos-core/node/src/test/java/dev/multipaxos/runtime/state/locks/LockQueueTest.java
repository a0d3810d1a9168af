package dev.multipaxos.runtime.state.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Allocation;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.wire.locks.LockUpdate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** Tests the cost of requests in long queues, and that the queues are stored as earlier versions store them. */
class LockQueueTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final int SHORT = 10;
    private static final int LONG = 900;

    private long nowNanos;

    private static LockRequest request(Kind kind, String name, long claim, long number) {
        return new LockRequest(kind, name, new UUID(1, claim), number, "owner-ü-" + claim % 13);
    }

    private static LockUpdate update(LockRequest request) {
        return new LockUpdate(request, 1, NOW);
    }

    private static boolean isQuery(LockRequest request) {
        return request.kind() == Kind.HOLDER || request.kind() == Kind.INSPECT || request.kind() == Kind.SAMPLE;
    }

    private Function<LockRequest, LockReply> groupTable() {
        GroupLocks locks = new GroupLocks(false);
        locks.useClock(() -> nowNanos);
        return request -> isQuery(request)
                ? locks.query(request)
                : Objects.requireNonNull(locks.execute(NOW, 1, update(request), true));
    }

    private Function<LockRequest, LockReply> applicationTable(Map<byte[], byte[]> store) {
        LockRules rules = new LockRules(() -> nowNanos);
        return request -> isQuery(request)
                ? rules.query(request, store::get)
                : rules.apply(NOW, request, store::get, store::put, store::remove);
    }

    /** {@return the fewest bytes that each kind of request allocates, in a queue of the given length} */
    private Map<String, Long> costs(Function<LockRequest, LockReply> table, int length) {
        for (int claim = 0; claim < length; claim++) {
            assertThat(table.apply(request(Kind.JOIN, "a", claim, 2_000)).number())
                    .isZero();
        }
        Map<String, Long> costs = new TreeMap<>();
        for (int holder = 0; holder < 10; holder += 2) {
            long last = (long) length + holder;
            ToLongFunction<LockRequest> cost = request -> {
                long before = Allocation.bytes();
                LockReply reply = table.apply(request);
                long bytes = Allocation.bytes() - before;
                assertThat(reply.token()).isPositive();
                return bytes;
            };
            Map<String, Long> round = new TreeMap<>();
            round.put("acquire", cost.applyAsLong(request(Kind.JOIN, "a", last, 2_000)));
            round.put("repeat", cost.applyAsLong(request(Kind.JOIN, "a", last, 2_000)));
            round.put("renew", cost.applyAsLong(request(Kind.RENEW, "a", holder, 0)));
            round.put("holder", cost.applyAsLong(request(Kind.HOLDER, "a", 0, 0)));
            round.put("inspect", cost.applyAsLong(request(Kind.INSPECT, "a", 0, 0)));
            round.put("sample", cost.applyAsLong(request(Kind.SAMPLE, "a", 0, 0)));
            round.put("acquire next", cost.applyAsLong(request(Kind.JOIN, "a", last + 1, 2_000)));
            round.put("acquire to cancel", cost.applyAsLong(request(Kind.JOIN, "a", -last, 2_000)));
            round.put("cancel", cost.applyAsLong(request(Kind.RELEASE, "a", -last, 0)));
            round.put("release", cost.applyAsLong(request(Kind.RELEASE, "a", holder, 0)));
            nowNanos += 3_000_000_000L;
            long version = table.apply(request(Kind.INSPECT, "a", 0, 0)).number();
            round.put("expire", cost.applyAsLong(request(Kind.EXPIRE, "a", holder + 1, version)));
            assertThat(table.apply(request(Kind.HOLDER, "a", 0, 0)).claim()).isEqualTo(new UUID(1, holder + 2));
            round.forEach((kind, bytes) -> costs.merge(kind, bytes, Math::min));
        }
        return costs;
    }

    @Test
    void a_request_allocates_no_more_in_a_long_queue_than_in_a_short_one() {
        Map<String, Long> few = costs(groupTable(), SHORT);
        Map<String, Long> many = costs(groupTable(), LONG);

        few.forEach((kind, bytes) -> assertThat(many.get(kind)).as(kind).isLessThan(2 * bytes));
    }

    @Test
    void in_the_store_of_an_application_a_command_copies_the_record_once_and_a_query_not_at_all() {
        Map<byte[], byte[]> store = new TreeMap<>(Arrays::compareUnsigned);
        Map<String, Long> few = costs(applicationTable(new TreeMap<>(Arrays::compareUnsigned)), SHORT);
        Map<String, Long> many = costs(applicationTable(store), LONG);
        int recordBytes = Objects.requireNonNull(store.get(LockRecords.key("lock/a"))).length;

        few.forEach((kind, bytes) -> assertThat(many.get(kind))
                .as(kind)
                .isLessThan(2 * bytes + (List.of("holder", "inspect", "sample").contains(kind) ? 0 : recordBytes)));
    }

    @Test
    void a_new_holder_is_reported_once_and_only_to_the_listeners_of_its_lock() {
        GroupLocks locks = new GroupLocks(false);
        List<Long> told = new ArrayList<>();
        for (long id : List.of(5L, 4L, 3L, 2L)) {
            locks.awaitHolder(id, id == 4 ? "b" : "a", reply -> told.add(id));
        }
        locks.forget(3);

        locks.execute(NOW, 1, update(request(Kind.JOIN, "a", 1, 2_000)), true);
        locks.execute(NOW, 1, update(request(Kind.RELEASE, "a", 1, 0)), true);

        assertThat(told).containsExactly(2L, 5L);
    }

    /** Members of different versions execute the same log, so the checksum must never change. */
    @Test
    void random_requests_give_the_replies_and_records_of_earlier_versions() throws WireException {
        Random random = new Random(1);
        CRC32 checksum = new CRC32();
        Map<byte[], byte[]> store = new TreeMap<>(Arrays::compareUnsigned);
        Function<LockRequest, LockReply> application = applicationTable(store);
        LockRules rules = new LockRules(() -> nowNanos);
        MemoryRecords records = new MemoryRecords(true);
        for (int i = 0; i < 10_000; i++) {
            nowNanos += 500_000_000;
            String name = "lock-" + random.nextInt(4);
            LockReply first = application.apply(request(Kind.INSPECT, name, 0, 0));
            long claim = random.nextInt(3) == 0 ? first.claim().getLeastSignificantBits() : i / 8 + random.nextInt(30);
            int joins = i / 500 % 2 == 0 ? 7 : 1; // The queues grow and drain in turn.
            Kind kind = random.nextInt(10) < joins
                    ? Kind.JOIN
                    : List.of(Kind.RENEW, Kind.RELEASE, Kind.RELEASE, Kind.EXPIRE)
                            .get(random.nextInt(4));
            LockRequest request = request(kind, name, claim, kind == Kind.JOIN ? 2_000 + i : first.number());
            checksum.update(application.apply(request).encode());
            checksum.update(application.apply(request(Kind.SAMPLE, "", 0, i)).encode());
            checksum.update(
                    GroupLockRules.apply(rules, records, NOW, update(request)).encode());
            checksum.update(Bytes.utf8(Long.toString(records.bytes())).toArray());
            for (Entry entry : random.nextBoolean() ? records.withChanges(List.of()) : List.<Entry>of()) {
                checksum.update(entry.key().toArray());
                checksum.update(
                        Objects.requireNonNullElse(entry.value(), Bytes.EMPTY).toArray());
            }
            if (i % 97 == 0) {
                store.values().forEach(checksum::update);
                List<Bytes> snapshot = records.capture();
                records = new MemoryRecords(true);
                for (Bytes record : snapshot) {
                    checksum.update(record.toArray());
                    records.load(record);
                }
            }
        }

        assertThat(checksum.getValue()).isEqualTo(352_840_905L);
    }
}
