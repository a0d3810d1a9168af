package com.example.boxoffice;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Sells the seats for one evening. Each seat has at most one holder, and each ticket has a unique number. */
class BoxOffice implements StateMachine<Request, String> {

    record Ticket(int number, String guest) {}

    private static final int FORMAT = 1; // the snapshot format

    private final SortedMap<String, Ticket> tickets = new TreeMap<>(); // by seat
    int lastNumber;

    @Override
    public String apply(Context at, Request request) {
        Ticket ticket = tickets.get(request.seat());
        switch (request.action()) {
            case BOOK -> {
                if (ticket == null) {
                    tickets.put(request.seat(), new Ticket(++lastNumber, request.guest()));
                }
            }
            case CANCEL -> {
                if (ticket != null && ticket.guest().equals(request.guest())) {
                    tickets.remove(request.seat());
                }
            }
            case ASK -> {}
        }
        return query(request);
    }

    /** Returns the holder of the seat, without changing the state. */
    @Override
    public String query(Request request) {
        Ticket ticket = tickets.get(request.seat());
        return ticket == null
                ? "seat " + request.seat() + " is free"
                : "seat " + request.seat() + " belongs to " + ticket.guest() + ", ticket " + ticket.number();
    }

    int sold() {
        return tickets.size();
    }

    @Override
    public Snapshot snapshot() {
        int number = lastNumber;
        SortedMap<String, Ticket> copy = new TreeMap<>(tickets);
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(FORMAT);
            data.writeInt(number);
            data.writeInt(copy.size());
            for (Map.Entry<String, Ticket> entry : copy.entrySet()) {
                data.writeUTF(entry.getKey());
                data.writeInt(entry.getValue().number());
                data.writeUTF(entry.getValue().guest());
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        int format = data.readInt();
        if (format != FORMAT) {
            throw new IOException("a snapshot of format " + format + " cannot be read");
        }
        lastNumber = data.readInt();
        tickets.clear();
        for (int left = data.readInt(); left > 0; left--) {
            tickets.put(data.readUTF(), new Ticket(data.readInt(), data.readUTF()));
        }
    }
}
