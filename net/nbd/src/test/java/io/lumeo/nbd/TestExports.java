package io.lumeo.nbd;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.IoLimits;
import io.lumeo.block.StorageException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Exports for tests; counts how many are open.
public final class TestExports implements NbdExportProvider {
  private final Map<String, BlockDevice> devices = new ConcurrentSkipListMap<>();
  private final Map<String, IoLimits> ioLimits = new ConcurrentSkipListMap<>();
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicInteger opened = new AtomicInteger();
  private volatile List<NbdGrant> grants = List.of();

  public static TestExports of(String name, BlockDevice device) {
    return new TestExports().with(name, device);
  }

  public TestExports with(String name, BlockDevice device) {
    devices.put(name, device);
    return this;
  }

  private static void odd(long offset, long lengthBytes, NbdMetadataContext.Visitor visitor)
      throws IOException {
    for (long at = offset; at < offset + lengthBytes && visitor.visit(1, (int) at % 2); ) {
      at++;
    }
  }

  /// Replaces all grants.
  public void setGrants(NbdGrant... all) {
    grants = List.of(all);
  }

  @Override
  public List<NbdGrant> grants() {
    return grants;
  }

  @Override
  public NbdExport openGranted(NbdGrant grant, boolean reconnects) throws IOException {
    return open(grant.export());
  }

  public void limit(String name, IoLimits limits) {
    ioLimits.put(name, limits);
  }

  public int openCount() {
    return open.get();
  }

  public int openedCount() {
    return opened.get();
  }

  @Override
  public List<NbdExportInfo> list() {
    return devices.keySet().stream().map(name -> new NbdExportInfo(name, "about " + name)).toList();
  }

  @Override
  public NbdExport open(String name) throws StorageException {
    var device = devices.get(name);
    if (device == null) {
      throw new StorageException.NotFound("There is no export \"" + name + "\"; ask for the list");
    }
    open.incrementAndGet();
    opened.incrementAndGet();
    return new NbdExport() {
      @Override
      public String name() {
        return name.isEmpty() ? "default" : name;
      }

      @Override
      public BlockDevice device() {
        return device;
      }

      @Override
      public String description() {
        return "about " + name;
      }

      @Override
      public IoLimits ioLimits() {
        return ioLimits.getOrDefault(name, IoLimits.NONE);
      }

      /// The export named `with-contexts` has a context that flags every odd byte.
      @Override
      public @Nullable NbdMetadataContext context(String context) {
        return name.equals("with-contexts") && context.equals("test:odd") ? TestExports::odd : null;
      }

      @Override
      public List<String> contexts() {
        return name.equals("with-contexts") ? List.of("test:") : List.of();
      }

      @Override
      public void close() {
        open.decrementAndGet();
      }
    };
  }
}
