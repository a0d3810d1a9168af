package peerbench;

import dev.multipaxos.Codec;
import dev.multipaxos.ranges.CheckFailedException;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs this project's transactional map: three server processes, and one {@link Ranges} that all clients share. If the
 * map has two key ranges, each range holds half of the accounts and every transfer involves both ranges.
 */
final class RangesBank implements Bank {
    private final int ranges;
    private final Path folder;
    private final List<Proc> nodes = new ArrayList<>();
    private Ranges client;
    private Table<Long, Long> balances;
    private long border;

    /**
     * If true, a transfer asks the servers to check and change the balances ({@code require} and {@code add}). If
     * false, the client reads the balances and then writes them.
     */
    private final boolean isOneCommand;

    private final boolean isOnDisk;

    RangesBank(Path folder, int ranges, boolean isOnDisk, boolean isOneCommand) {
        this.isOneCommand = isOneCommand;
        this.isOnDisk = isOnDisk;
        this.folder = folder;
        this.ranges = ranges;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        List<String> founders = List.of(PaxosSqlBank.founders());
        for (int id = 1; id <= founders.size(); id++) {
            List<String> words =
                    new ArrayList<>(List.of(folder.toString(), Integer.toString(id), Boolean.toString(isOnDisk)));
            words.addAll(founders);
            nodes.add(Server.java(
                    folder, List.of("-Xms512m", "-Xmx2g", JvmFlags.NATIVE_ACCESS), RangesNode.class, words));
        }
        for (Proc node : nodes) {
            node.answer(60, "start, see " + Server.log(folder));
        }
        client = Ranges.connect(founders.stream()
                .map(member -> member.substring(member.indexOf('=') + 1))
                .toArray(String[]::new));
        balances = client.table("accounts", Codec.int64(), Codec.int64());
        client.transact(tx -> {
            for (long account = 0; account < accounts; account++) {
                tx.put(balances, account, balance);
            }
            return true;
        });
        border = accounts / 2;
        if (ranges == 2) {
            client.split(balances, border);
        }
    }

    Ranges client() {
        return client;
    }

    @Override
    public boolean pairs(int from, int to) {
        return ranges == 1 || (from < border) != (to < border);
    }

    @Override
    public Outcome transfer(int number, int from, int to, long amount) {
        int[] runs = new int[1];
        while (true) {
            try {
                boolean paid = client.transact(tx -> {
                    runs[0]++;
                    if (isOneCommand) {
                        tx.require(balances, (long) from, amount);
                        tx.add(balances, (long) from, -amount);
                        tx.add(balances, (long) to, amount);
                        return true;
                    }
                    long payer = tx.get(balances, (long) from).orElseThrow();
                    long payee = tx.get(balances, (long) to).orElseThrow();
                    if (payer < amount) {
                        return false;
                    }
                    tx.put(balances, (long) from, payer - amount);
                    tx.put(balances, (long) to, payee + amount);
                    return true;
                });
                return new Outcome(paid, runs[0] - 1);
            } catch (CheckFailedException e) {
                return new Outcome(false, runs[0] - 1);
            } catch (RangesException.Conflict e) {
                // The client stops retrying at its deadline, but the benchmark retries until the transfer succeeds.
            }
        }
    }

    /** Returns one array of balances instead of one per node, because a client cannot choose which replica it reads. */
    @Override
    public List<long[]> balances() throws IOException {
        if (client.status().size() != ranges) {
            throw new IOException("there should be " + ranges + " ranges: " + client.status());
        }
        long[] all = client.view(
                view -> view.scan(balances).mapToLong(Table.Entry::value).toArray());
        return List.of(all);
    }

    @Override
    public String version() {
        return "0.1.0-SNAPSHOT";
    }

    @Override
    public void close() throws InterruptedException {
        if (client != null) {
            client.close();
        }
        for (Proc node : nodes) {
            node.kill();
        }
    }
}
