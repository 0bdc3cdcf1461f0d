package guardian.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Parses Server-Sent Events from bytes that may be split anywhere. */
final class EventParser {
  record Event(String name, String data, String id) {}

  private static final int EVENT_BYTES_MAX = 16 << 20;

  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final StringBuilder data = new StringBuilder();
  private String name = "";
  private String id;
  private byte previous;

  /** Returns the events that these bytes complete. */
  List<Event> feed(byte[] chunk) throws IOException {
    var events = new ArrayList<Event>();
    int start = 0;
    for (int at = 0; at < chunk.length; previous = chunk[at++]) {
      if (chunk[at] == '\n' && previous == '\r') {
        start = at + 1;
      } else if (chunk[at] == '\n' || chunk[at] == '\r') {
        line.write(chunk, start, at - start);
        start = at + 1;
        takeLine(line.toString(UTF_8), events);
        line.reset();
      }
    }
    line.write(chunk, start, chunk.length - start);
    if (line.size() + data.length() > EVENT_BYTES_MAX) {
      throw new IOException("an event is too long");
    }
    return events;
  }

  private void takeLine(String text, List<Event> events) {
    if (text.startsWith("event:")) {
      name = value(text);
    } else if (text.startsWith("data:")) {
      data.append(value(text)).append('\n');
    } else if (text.startsWith("id:")) {
      id = value(text);
    } else if (text.isEmpty()) {
      events.add(new Event(name, data.toString(), id));
      data.setLength(0);
      name = "";
      id = null;
    }
  }

  private static String value(String line) {
    return line.substring(line.indexOf(':') + 1).strip();
  }
}
