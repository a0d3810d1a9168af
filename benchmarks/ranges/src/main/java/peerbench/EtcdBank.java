package peerbench;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Runs three etcd nodes. All clients share one channel to the leader. A transfer reads both accounts in one
 * serializable request, which needs no quorum. It then writes both accounts in an etcd transaction (Txn), which checks
 * that their revisions are unchanged. If the check fails, the Txn returns the current values for the retry.
 */
final class EtcdBank implements Bank {
    private static final int NODES = 3;
    private static final int PUTS_AT_ONCE = 100; // A Txn allows at most 128 operations.

    private final Path folder;
    private final List<Server> servers = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private KVGrpc.KVBlockingStub leader;
    private int accounts;

    EtcdBank(Path folder) {
        this.folder = folder;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        this.accounts = accounts;
        List<String> members = new ArrayList<>();
        for (int id = 0; id < NODES; id++) {
            members.add("node" + id + "=http://127.0.0.1:" + Server.freePort());
        }
        for (String member : members) {
            start(member.split("=", -1)[0], member.split("=", -1)[1], String.join(",", members));
        }
        servers.get(0).until("a leader", this::findLeader);
        for (int first = 0; first < accounts; first += PUTS_AT_ONCE) {
            TxnRequest.Builder puts = TxnRequest.newBuilder();
            for (int account = first; account < Math.min(accounts, first + PUTS_AT_ONCE); account++) {
                puts.addSuccess(put(account, balance));
            }
            leader.txn(puts.build());
        }
    }

    private void start(String name, String peerUrl, String members) throws Exception {
        int port = Server.freePort();
        servers.add(new Server(
                folder,
                "KILL",
                List.of(
                        "etcd",
                        "--name=" + name,
                        "--data-dir=" + folder.resolve(name),
                        "--listen-client-urls=http://127.0.0.1:" + port,
                        "--advertise-client-urls=http://127.0.0.1:" + port,
                        "--listen-peer-urls=" + peerUrl,
                        "--initial-advertise-peer-urls=" + peerUrl,
                        "--initial-cluster=" + members,
                        "--logger=zap",
                        "--log-level=error")));
        channels.add(ManagedChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .directExecutor()
                .build());
    }

    KVGrpc.KVBlockingStub leader() {
        return leader;
    }

    private boolean findLeader() {
        for (ManagedChannel node : channels) {
            StatusResponse status = status(node);
            if (status.getLeader() == status.getHeader().getMemberId()) {
                leader = KVGrpc.newBlockingStub(node);
            }
        }
        return leader != null;
    }

    private static StatusResponse status(ManagedChannel node) {
        return MaintenanceGrpc.newBlockingStub(node)
                .withWaitForReady()
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance());
    }

    @Override
    public Outcome transfer(int client, int from, int to, long amount) {
        List<RequestOp> reads = List.of(get(from), get(to));
        TxnResponse answer =
                leader.txn(TxnRequest.newBuilder().addAllSuccess(reads).build());
        for (int conflicts = 0; ; conflicts++) {
            KeyValue payer = answer.getResponses(0).getResponseRange().getKvs(0);
            KeyValue payee = answer.getResponses(1).getResponseRange().getKvs(0);
            TxnRequest.Builder commit = TxnRequest.newBuilder()
                    .addCompare(unchanged(payer))
                    .addCompare(unchanged(payee))
                    .addAllFailure(reads);
            boolean pays = balance(payer) >= amount;
            if (pays) {
                commit.addSuccess(put(from, balance(payer) - amount)).addSuccess(put(to, balance(payee) + amount));
            }
            answer = leader.txn(commit.build());
            if (answer.getSucceeded()) {
                return new Outcome(pays, conflicts);
            }
        }
    }

    private static RequestOp get(int account) {
        return RequestOp.newBuilder()
                .setRequestRange(
                        RangeRequest.newBuilder().setKey(bytes(account)).setSerializable(true))
                .build();
    }

    private static RequestOp put(int account, long balance) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(bytes(account)).setValue(bytes(balance)))
                .build();
    }

    private static Compare unchanged(KeyValue read) {
        return Compare.newBuilder()
                .setKey(read.getKey())
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setModRevision(read.getModRevision())
                .build();
    }

    private static ByteString bytes(long number) {
        return ByteString.copyFrom(
                ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }

    private static long balance(KeyValue account) {
        return account.getValue().asReadOnlyByteBuffer().getLong();
    }

    @Override
    public List<long[]> balances() {
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(bytes(0))
                .setRangeEnd(bytes(accounts))
                .build();
        return channels.stream()
                .map(node -> KVGrpc.newBlockingStub(node).range(all).getKvsList().stream()
                        .mapToLong(EtcdBank::balance)
                        .toArray())
                .toList();
    }

    @Override
    public String version() {
        return status(channels.get(0)).getVersion();
    }

    @Override
    public void close() throws InterruptedException {
        channels.forEach(ManagedChannel::shutdownNow);
        for (Server server : servers) {
            server.kill();
        }
    }
}
