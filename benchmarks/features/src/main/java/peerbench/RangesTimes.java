package peerbench;

import static peerbench.Pairs.afterDeleting;
import static peerbench.Pairs.timed;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.SnapshotRequest;
import io.etcd.jetcd.api.TxnRequest;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.SplittableRandom;

/** Times one client of three range servers, beside three members of etcd. */
final class RangesTimes {

    private static final int KEYS = 100_000;
    private static final int KEYS_PER_TRANSACTION = 100;
    private static final int KEYS_PER_PAGE = 10_000;
    private static final String VALUE = "0123456789".repeat(10);

    private final Ranges ranges;
    private final Table<String, String> table;
    private final KVGrpc.KVBlockingStub etcd;
    private final SplittableRandom random = new SplittableRandom(1);

    private RangesTimes(Ranges ranges, KVGrpc.KVBlockingStub etcd) {
        this.ranges = ranges;
        this.table = ranges.table("items", Codec.utf8(), Codec.utf8());
        this.etcd = etcd;
    }

    /** Times either single calls, or the reading of all keys. */
    static void measure(Pairs pairs, boolean timesCalls) throws Exception {
        RangesBank own = new RangesBank(pairs.folder(), 1, false, false);
        EtcdBank other = new EtcdBank(pairs.folder());
        try {
            own.open(1, 0, 1);
            other.open(1, 0, 1);
            new RangesTimes(own.client(), other.leader()).run(pairs, timesCalls);
        } finally {
            own.close();
            other.close();
        }
    }

    private void run(Pairs pairs, boolean timesCalls) throws Exception {
        for (int first = 0; first < KEYS; first += KEYS_PER_TRANSACTION) {
            put(first);
            putInEtcd(first);
        }
        if (timesCalls) {
            pairs.warm("ranges-get", this::get, this::getFromEtcd);
            pairs.warm("ranges-put", () -> put(anyFirst()), () -> putInEtcd(anyFirst()));
            return;
        }
        pairs.warm("ranges-scan", this::scan, this::scanEtcd);
        Path file = pairs.folder().resolve("backup");
        pairs.once(
                "ranges-backup",
                afterDeleting(file, timed(() -> ranges.backup(file))),
                afterDeleting(file, timed(() -> saveEtcd(file))));
    }

    private int anyFirst() {
        return random.nextInt(KEYS - KEYS_PER_TRANSACTION);
    }

    private static String key(int number) {
        return "item" + (KEYS + number);
    }

    private static ByteString etcdKey(int number) {
        return ByteString.copyFromUtf8(key(number));
    }

    private void put(int first) {
        ranges.transact(tx -> {
            for (int number = first; number < first + KEYS_PER_TRANSACTION; number++) {
                tx.put(table, key(number), VALUE);
            }
            return true;
        });
    }

    private void putInEtcd(int first) {
        TxnRequest.Builder puts = TxnRequest.newBuilder();
        for (int number = first; number < first + KEYS_PER_TRANSACTION; number++) {
            puts.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(
                            PutRequest.newBuilder().setKey(etcdKey(number)).setValue(ByteString.copyFromUtf8(VALUE))));
        }
        Options.require(etcd.txn(puts.build()).getSucceeded(), "a transaction has failed");
    }

    private void get() {
        Options.require(table.get(key(anyFirst())).isPresent(), "a key is missing");
    }

    private void getFromEtcd() {
        RangeRequest get = RangeRequest.newBuilder().setKey(etcdKey(anyFirst())).build();
        Options.require(etcd.range(get).getCount() == 1, "a key is missing");
    }

    private void scan() {
        long bytes = ranges.view(view ->
                view.scan(table).mapToLong(entry -> entry.value().length()).sum());
        Options.require(bytes == (long) KEYS * VALUE.length(), "keys are missing");
    }

    private void scanEtcd() {
        long bytes = 0;
        for (int first = 0; first < KEYS; first += KEYS_PER_PAGE) {
            RangeResponse page = etcd.range(RangeRequest.newBuilder()
                    .setKey(etcdKey(first))
                    .setRangeEnd(etcdKey(first + KEYS_PER_PAGE))
                    .build());
            bytes += page.getKvsList().stream()
                    .mapToLong(entry -> entry.getValue().toStringUtf8().length())
                    .sum();
        }
        Options.require(bytes == (long) KEYS * VALUE.length(), "keys are missing");
    }

    private void saveEtcd(Path file) throws IOException {
        try (FileOutputStream out = new FileOutputStream(file.toFile())) {
            var parts =
                    MaintenanceGrpc.newBlockingStub(etcd.getChannel()).snapshot(SnapshotRequest.getDefaultInstance());
            while (parts.hasNext()) {
                parts.next().getBlob().writeTo(out);
            }
            out.getFD().sync();
        }
    }
}
