DROP TRIGGER count_photos;
CREATE TABLE new_album (id INTEGER PRIMARY KEY AUTOINCREMENT, title TEXT NOT NULL, photos INTEGER NOT NULL DEFAULT 0);
INSERT INTO new_album SELECT id, coalesce(title, 'Untitled'), photos FROM album;
DROP TABLE album;
ALTER TABLE new_album RENAME TO album;

CREATE TRIGGER count_photos AFTER INSERT ON photo
BEGIN
    UPDATE album SET photos = photos + 1 WHERE id = NEW.album;
END;
