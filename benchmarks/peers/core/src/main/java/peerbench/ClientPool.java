package peerbench;

import java.util.ArrayList;
import java.util.List;

/** Sends writes through several remote clients in turn, so that no single client's limits shield the cluster. */
final class ClientPool implements Client {
    private final List<Client> clients = new ArrayList<>();
    private int next;

    ClientPool(Peer peer, Env env, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            clients.add(peer.connect(env));
        }
    }

    @Override
    public void write(byte[] command, Done done) throws Exception {
        next = (next + 1) % clients.size();
        clients.get(next).write(command, done);
    }

    @Override
    public void close() throws Exception {
        for (Client client : clients) {
            client.close();
        }
    }
}
