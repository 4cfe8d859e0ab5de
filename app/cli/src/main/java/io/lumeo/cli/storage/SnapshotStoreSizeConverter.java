package io.lumeo.cli.storage;

import io.lumeo.cli.ByteSize;
import io.lumeo.storage.plan.Change.StoreSize;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Parses the store size of a classic snapshot: `5G`, or `20%` of the origin.
final class SnapshotStoreSizeConverter implements ITypeConverter<StoreSize> {
  private static final Pattern PERCENT = Pattern.compile("([0-9]{1,3})%");

  @Override
  public StoreSize convert(String text) {
    var percent = PERCENT.matcher(text.strip());
    if (!percent.matches()) {
      return new StoreSize.Bytes(new ByteSize.Converter().convert(text).bytes());
    }
    int share = Integer.parseInt(percent.group(1));
    if (share < 1 || share > 100) {
      throw new TypeConversionException(
          "invalid percentage '%s'; expected 1%% to 100%%".formatted(text));
    }
    return new StoreSize.OfOrigin(share);
  }
}
