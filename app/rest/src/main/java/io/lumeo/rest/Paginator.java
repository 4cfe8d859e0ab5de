package io.lumeo.rest;

import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.http.ApiResponse;
import io.lumeo.http.RequestContext;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Paginates lists: returns `limit` items after the key `after`, with the next page in the `Link`
/// header.
///
/// The cursor is a key, not an offset, so no item is repeated or skipped when the list changes
/// between pages.
public final class Paginator {
  private static final int MAX_PAGE_SIZE = 10_000;

  private Paginator() {}

  /// Returns the requested page, or all items if the call has no limit.
  ///
  /// @param key a unique key per item
  /// @param order the order of the keys
  public static <T> ApiResponse of(
      RequestContext call, List<T> items, Function<T, String> key, Comparator<String> order)
      throws IOException {
    var after = call.query("after");
    var rest =
        items.stream()
            .sorted(Comparator.comparing(key, order))
            .filter(item -> after.isEmpty() || order.compare(key.apply(item), after.get()) > 0)
            .toList();
    return of(call, rest, key, limit(call));
  }

  /// A source of pages.
  @FunctionalInterface
  public interface PageReader<T> {
    /// Reads up to `limit` items after a key, or from the start.
    List<T> read(Optional<String> after, int limit) throws IOException;
  }

  /// Returns a page of a list that is never fully in memory; without a limit, the largest page
  /// allowed.
  ///
  /// @throws IOException if the limit or key is invalid
  public static <T> ApiResponse read(
      RequestContext call, Function<T, String> key, PageReader<T> reader) throws IOException {
    int limit = Math.min(limit(call), MAX_PAGE_SIZE);
    return of(call, reader.read(call.query("after"), limit + 1), key, limit);
  }

  private static <T> ApiResponse of(
      RequestContext call, List<T> rest, Function<T, String> key, int limit) {
    if (rest.size() <= limit) {
      return ApiResponse.ok(rest);
    }
    var page = rest.subList(0, limit);
    return ApiResponse.ok(page).withHeader("Link", nextLink(call, "", key.apply(page.getLast())));
  }

  /// Filters items by query parameters: `state=running,failed` matches either value, and `origin=`
  /// a missing one. A list field such as `tags` matches if any element does.
  public static <T extends Record> List<T> filter(
      RequestContext call, List<T> items, String... fields) {
    var wanted = new TreeMap<String, List<String>>();
    for (var field : fields) {
      call.query(field).ifPresent(text -> wanted.put(field, List.of(text.split(",", -1))));
    }
    return wanted.isEmpty() ? items : items.stream().filter(item -> has(item, wanted)).toList();
  }

  private static boolean has(Record item, Map<String, List<String>> wanted) {
    return JsonRecordMapper.toTree(item) instanceof Map<?, ?> fields
        && wanted.entrySet().stream()
            .allMatch(field ->
                fields.get(field.getKey()) instanceof List<?> values
                    ? values.stream().anyMatch(field.getValue()::contains)
                    : field.getValue().contains(Objects.toString(fields.get(field.getKey()), "")));
  }

  /// The requested page size.
  public static int limit(RequestContext call) throws StorageException {
    return call.count("limit", MAX_PAGE_SIZE).orElse(Integer.MAX_VALUE);
  }

  /// The `Link` header for the page after the key `last`.
  ///
  /// @param path of the list; empty for an address relative to this one
  public static String nextLink(RequestContext call, String path, String last) {
    var query = new TreeMap<>(call.query());
    query.put("after", last);
    return query.entrySet().stream()
        .map(entry -> encode(entry.getKey()) + "=" + encode(entry.getValue()))
        .collect(Collectors.joining("&", "<" + path + "?", ">; rel=\"next\""));
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
