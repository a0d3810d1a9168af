DROP VIEW IF EXISTS album_summary;
CREATE VIEW album_summary AS SELECT title || ': ' || photos AS summary FROM album ORDER BY id;
