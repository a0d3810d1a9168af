INSERT INTO album (title) VALUES ('Alps; 2026'), (NULL);
INSERT INTO photo (album) VALUES (1), (1), (2);
