package dev.multipaxos.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.compatibility.JsonMessage.LastNumber;
import dev.multipaxos.compatibility.JsonMessage.LockCall;
import dev.multipaxos.compatibility.JsonMessage.Step;
import dev.multipaxos.compatibility.JsonMessage.Text;
import dev.multipaxos.locks.LockTable;
import dev.multipaxos.rocksdb.KeyRange;
import dev.multipaxos.rocksdb.RocksReader;
import dev.multipaxos.rocksdb.RocksStateMachine;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.rocksdb.RocksTransaction;
import dev.multipaxos.rocksdb.RocksView;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps {@link Lanes lanes} and locks in RocksDB. Each write increments its lane's counter in one column family, and
 * adds a key to another. The locks are in the default family.
 */
final class RocksLanes extends RocksStateMachine<JsonMessage, JsonMessage> {

    private static final String LAST = "last";
    private static final String STEPS = "steps";

    private final LockTable locks = new LockTable();

    RocksLanes(Path directory) {
        super(RocksStore.at(directory).withFamilies(LAST, STEPS));
    }

    @Override
    protected JsonMessage apply(Context at, JsonMessage command, RocksTransaction transaction) {
        if (command instanceof LockCall call) {
            return LockCall.of(locks.apply(at, call.bytes(), transaction::get, transaction::put, transaction::delete));
        }
        Step step = (Step) command;
        step.checkIntact();
        byte[] lane = step.lane().getBytes(UTF_8);
        String count = Long.toString(last(transaction, lane) + 1);
        transaction.put(LAST, lane, count.getBytes(UTF_8));
        transaction.put(STEPS, (step.lane() + "/" + step.number()).getBytes(UTF_8), lane);
        return new Text(count);
    }

    @Override
    public JsonMessage query(Context at, JsonMessage query, RocksView view) {
        if (query instanceof LockCall call) {
            return LockCall.of(locks.query(call.bytes(), view::get));
        } else if (query instanceof LastNumber request) {
            return new Text(Long.toString(last(view, request.lane().getBytes(UTF_8))));
        }
        Map<String, Long> last = new TreeMap<>();
        Map<String, Long> steps = new TreeMap<>();
        view.scan(LAST, KeyRange.all())
                .forEach(lane -> last.put(new String(lane.key(), UTF_8), last(view, lane.key())));
        view.scan(STEPS, KeyRange.all()).forEach(step -> steps.merge(new String(step.value(), UTF_8), 1L, Long::sum));
        return new Text(Service.state(last, steps));
    }

    private static long last(RocksReader state, byte[] lane) {
        byte[] stored = state.get(LAST, lane);
        return stored == null ? 0 : Long.parseLong(new String(stored, UTF_8));
    }
}
