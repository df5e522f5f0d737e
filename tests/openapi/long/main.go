// Creates a chat with the generated Go client, sends the arguments to it, and prints its history page by page.
// Then prints the events of the webhook requests in $WEBHOOKS.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"

	"backend/parley"
)

func must[T any](result T, _ *http.Response, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return result
}

func main() {
	config := parley.NewConfiguration()
	config.Servers = parley.ServerConfigurations{{URL: os.Getenv("URL")}}
	client := parley.NewAPIClient(config)
	ctx := context.WithValue(context.Background(), parley.ContextAccessToken, os.Getenv("KEY"))

	create := parley.NewChatCreateRequest("go")
	create.SetMembers([]string{"ann", "bob"})
	chat := must(client.ChatsAPI.ChatCreate(ctx).ChatCreateRequest(*create).Execute()).GetChat()
	fmt.Println(chat)

	for i, body := range os.Args[1:] {
		send := parley.NewSendRequest(chat, "", fmt.Sprint("go-", i))
		send.SetAs("ann")
		send.SetBody(body)
		send.SetMetadata(map[string]any{"index": i})
		must(client.MessagesAPI.Send(ctx).SendRequest(*send).Execute())
	}

	for after, more := int64(1), true; more; { // entry 1 is the creation of the chat
		page := must(client.MessagesAPI.GetHistory(ctx).Chat(chat).After(after).Limit(2).Execute())
		fmt.Println("page")
		for _, message := range page.Messages {
			fmt.Println(message.GetTsMs(), message.GetSender(), message.Metadata["index"], message.GetBody())
			after = message.GetSeq()
		}
		more = page.GetHasMore()
	}

	var failure *parley.GenericOpenAPIError
	_, response, err := client.MessagesAPI.GetHistory(ctx).Chat("unknown").Execute()
	if errors.As(err, &failure) {
		fmt.Println(response.StatusCode)
	}

	for _, body := range strings.Split(os.Getenv("WEBHOOKS"), "\n") {
		var webhook parley.HookEventsRequest
		if err := json.Unmarshal([]byte(body), &webhook); err != nil {
			log.Panic(err)
		}
		for _, event := range webhook.Events {
			fmt.Println(event.GetType(), event.GetUser(), event.GetBody(), event.GetSeq())
		}
	}
}
