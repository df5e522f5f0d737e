import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.ChatsApi;
import org.openapitools.client.api.MessagesApi;
import org.openapitools.client.model.ChatCreateRequest;
import org.openapitools.client.model.HistoryRequest;
import org.openapitools.client.model.HookEventsRequest;
import org.openapitools.client.model.MessageEditRequest;
import org.openapitools.client.model.SendRequest;

/**
 * Creates a chat with the generated Java client, sends the arguments to it, and prints its history page by page.
 * Then prints the events of the webhook requests in $WEBHOOKS.
 */
final class Main
{
    public static void main(String[] bodies) throws ApiException, IOException
    {
        var client = new ApiClient();
        client.updateBaseUri(System.getenv("URL"));
        client.setRequestInterceptor(request -> request.header("Authorization", "Bearer " + System.getenv("KEY")));
        var messages = new MessagesApi(client);

        var create = new ChatCreateRequest().clientMsgId("java").members(List.of("ann", "bob"));
        String chat = new ChatsApi(client).chatCreate(create).getChat();
        System.out.println(chat);

        for (int i = 0; i < bodies.length; i++) {
            var send = new SendRequest().chat(chat).clientMsgId("java-" + i).as("ann");
            messages.send(send.body(bodies[i]).metadata(Map.of("index", i)));
        }

        // An edit that sets no metadata must not send an empty object, which would clear it.
        messages.messageEdit(new MessageEditRequest().chat(chat).seq(2L).clientMsgId("edit").as("ann").body(bodies[0]));

        // Entry 1 is the creation of the chat.
        var history = new HistoryRequest().chat(chat).messagesOnly(true).after(1L).limit(2);
        for (boolean more = true; more;) {
            var page = messages.history(history);
            System.out.println("page");
            for (var message : page.getMessages()) {
                Object index = message.getMetadata().get("index");
                System.out.printf("%d %s %s %s%n", message.getTsMs(), message.getSender(), index, message.getBody());
                history.setAfter(message.getSeq());
            }
            more = Boolean.TRUE.equals(page.getHasMore());
        }

        try {
            messages.history(new HistoryRequest().chat("unknown"));
        } catch (ApiException failure) {
            System.out.println(failure.getCode());
        }

        for (String webhook : System.getenv("WEBHOOKS").split("\n")) {
            for (var event : client.getObjectMapper().readValue(webhook, HookEventsRequest.class).getEvents()) {
                String user = Objects.toString(event.getUser(), "");
                String body = Objects.toString(event.getBody(), "");
                System.out.printf("%s %s %s %d%n", event.getType(), user, body, event.getSeq());
            }
        }
    }
}
