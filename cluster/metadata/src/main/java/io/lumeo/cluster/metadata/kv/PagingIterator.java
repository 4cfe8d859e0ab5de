package io.lumeo.cluster.metadata.kv;

import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/// Iterates over a key range with repeated scans, so that it holds nothing that must be closed.
final class PagingIterator implements Iterator<KeyValueReader.Row> {
  private static final int MAX_PAGE_ROWS = 256;

  private final KeyValueReader reader;
  private final byte[] to;
  private byte @Nullable [] from;
  private int pageRows = 2;
  private Iterator<KeyValueReader.Row> page = Collections.emptyIterator();

  PagingIterator(KeyValueReader reader, byte[] from, byte[] to) {
    this.reader = reader;
    this.from = from;
    this.to = to;
  }

  @Override
  public boolean hasNext() {
    if (!page.hasNext() && from != null) {
      var rows = reader.scan(from, to, pageRows);
      from =
          rows.size() < pageRows
              ? null
              : Arrays.copyOf(rows.getLast().key(), rows.getLast().key().length + 1);
      page = rows.iterator();
      pageRows = Math.min(4 * pageRows, MAX_PAGE_ROWS);
    }
    return page.hasNext();
  }

  @Override
  public KeyValueReader.Row next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    return page.next();
  }
}
