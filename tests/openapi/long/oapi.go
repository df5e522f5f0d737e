// Sends a message with the client of oapi-codegen, and prints the events of the webhook requests in $WEBHOOKS.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"

	"backend/parley"
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func orEmpty(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

func authorize(_ context.Context, request *http.Request) error {
	request.Header.Set("Authorization", "Bearer "+os.Getenv("KEY"))
	return nil
}

func main() {
	client, err := parley.NewClientWithResponses(os.Getenv("URL"), parley.WithRequestEditorFn(authorize))
	check(err)
	send := parley.SendJSONRequestBody{As: new("ann"), To: new("bob"), ClientMsgId: "oapi", Body: new("hi")}
	response, err := client.SendWithResponse(context.Background(), send)
	check(err)
	fmt.Println(response.JSON200.Type)

	for _, body := range strings.Split(os.Getenv("WEBHOOKS"), "\n") {
		var webhook parley.HookEventsJSONBody
		check(json.Unmarshal([]byte(body), &webhook))
		for _, event := range webhook.Events {
			fmt.Println(event.Type, orEmpty(event.User), orEmpty(event.Body), event.Seq)
		}
	}
}
