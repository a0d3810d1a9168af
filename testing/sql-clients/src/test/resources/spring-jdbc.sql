CREATE TABLE account (id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK (balance >= 0));
-- A transfer has no key, so a transfer that is executed twice appears twice.
CREATE TABLE transfer (operation INTEGER NOT NULL, source INTEGER NOT NULL REFERENCES account, amount INTEGER NOT NULL);
CREATE TABLE customer (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT NOT NULL UNIQUE, note TEXT);
