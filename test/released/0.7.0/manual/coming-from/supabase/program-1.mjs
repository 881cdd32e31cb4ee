import { createClient } from "@supabase/supabase-js";
import { RealtimeClient } from "@supabase/realtime-js";

const key = "your-anon-key";
export const supabase = createClient("https://xyzcompany.supabase.co", key);
supabase.realtime = new RealtimeClient("wss://realtime.example.com/realtime/v1", { params: { apikey: key } });
